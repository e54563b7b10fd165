/** The definition of one route. */
import type * as z from 'zod';

export interface Route {
  readonly method: 'get' | 'post';
  /** In OpenAPI syntax. */
  readonly path: string;
  /** The schemas of the path parameters. Default: `name`, an election name. */
  readonly inPath?: Readonly<Record<string, z.ZodType>>;
  readonly summary: string;
  readonly description?: string;
  readonly query?: z.ZodObject;
  readonly body?: z.ZodObject;
  readonly answer: z.ZodType | 'document';
  /** Only the agent serves it. */
  readonly agent?: boolean;
  /** The agent can also respond with an event stream. */
  readonly streams?: boolean;
  /** It starts something long-lived, so a server that is shutting down rejects it. */
  readonly begins?: boolean;
  /** The error statuses that occur in normal use. */
  readonly problems: readonly number[];
}
