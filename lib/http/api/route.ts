/** What is known of a request: of it the app, its refusals and the OpenAPI document are made. */
import type * as z from 'zod';

export interface Route {
  readonly method: 'get' | 'post';
  /** As OpenAPI writes it. */
  readonly path: string;
  /** What stands in the path, by its name there. Default: `name`, that of an election. */
  readonly inPath?: Readonly<Record<string, z.ZodType>>;
  readonly summary: string;
  readonly description?: string;
  readonly query?: z.ZodObject;
  readonly body?: z.ZodObject;
  readonly answer: z.ZodType | 'document';
  /** Only an agent has it: a process that lives on. */
  readonly agent?: boolean;
  /** It answers a stream of events as well, where there is a process to send them. */
  readonly streams?: boolean;
  /** It begins something that lasts: a server that is closing refuses it. */
  readonly begins?: boolean;
  /** Problems that are part of its use. */
  readonly problems: readonly number[];
}
