/**
 * Which requests the servers of this machine answer, the agent and the console. They listen on this machine alone, but a
 * browser here runs pages from anywhere. A page whose name was made to point here (DNS rebinding) shows in the Host header;
 * any other page shows in Sec-Fetch-Site, which browsers send with every request and no page can change, or in Origin.
 */
import { hash, timingSafeEqual } from 'node:crypto';
import { isIP } from 'node:net';
import type { Context, MiddlewareHandler } from 'hono';
import { show } from '../../base/errors.js';

/** A token is no shorter. */
export const LEAST_TOKEN_LENGTH = 16;

/** Why a request is refused before anything looks at it, and with which status. */
export const REFUSAL_STATUS = {
  WrongHost: 421,
  ForeignOrigin: 403,
  Unauthorised: 401,
  BodyTooLarge: 413,
  Overloaded: 503,
} as const;

type RefusalCode = keyof typeof REFUSAL_STATUS;
/** Makes the error that the server answers with. */
export type Refuse = (code: RefusalCode, detail: string) => Error;

export interface GuardOptions {
  /** What the Host header may name: names and addresses, without ports. */
  readonly names: Iterable<string>;
  /** Whether it may be any address in numbers too: only names can be pointed elsewhere. Default `false`. */
  readonly anyAddress?: boolean;
  /** The path of a page that a link elsewhere may open. Default: none. */
  readonly page?: string;
  /** Default: no request needs one. */
  readonly token?: string;
  readonly refuse: Refuse;
}

export class RequestGuard {
  readonly #names: ReadonlySet<string>;
  readonly #token: Buffer | undefined;

  constructor(private readonly options: GuardOptions) {
    this.#names = new Set([...options.names].map(asInUrls));
    this.#token = options.token === undefined ? undefined : digest(options.token);
  }

  /** Refuses requests that were meant for another host, and those of foreign pages: of any other port of this machine, too. */
  get checkSource(): MiddlewareHandler {
    const { refuse } = this.options;
    return async (c, next) => {
      const host = c.req.header('host');
      if (!this.#trustsHost(host)) {
        const names = [...this.#names].join(', ');
        throw refuse('WrongHost', `The Host header must name this server (${names}), but is ${show(host)}.`);
      }
      const origin = c.req.header('origin');
      if (origin !== undefined && !isSameOrigin(origin, host)) {
        throw refuse('ForeignOrigin', `Web pages of ${show(origin)} may not send requests to this server.`);
      }
      const site = c.req.header('sec-fetch-site') ?? 'none';
      if (site !== 'none' && site !== 'same-origin' && !this.#isLink(c)) {
        throw refuse('ForeignOrigin', `Web pages of other servers (${show(site)}) may not send requests to this one.`);
      }
      await next();
    };
  }

  /** Refuses requests without the token in `Authorization: Bearer ...`, where there is one. */
  get checkToken(): MiddlewareHandler {
    return async (c, next) => {
      if (!this.accepts(/^Bearer (.+)$/.exec(c.req.header('authorization') ?? '')?.[1])) {
        throw this.options.refuse(
          'Unauthorised',
          'The header `Authorization: Bearer <token>` must carry the token of this server.',
        );
      }
      await next();
    };
  }

  accepts(token: string | undefined): boolean {
    return this.#token === undefined || (token !== undefined && timingSafeEqual(digest(token), this.#token));
  }

  #trustsHost(host: string | undefined): boolean {
    const name = hostOf(`http://${host ?? ''}`)?.hostname;
    if (!name) return false;
    return this.#names.has(name) || (this.options.anyAddress === true && isIP(name.replace(/^\[|\]$/g, '')) > 0);
  }

  /** Somebody followed a link to the page: it opens in a window of its own, out of reach of the page with the link. */
  #isLink({ req }: Context): boolean {
    const isWindow = req.header('sec-fetch-mode') === 'navigate' && req.header('sec-fetch-dest') === 'document';
    return isWindow && req.method === 'GET' && req.path === this.options.page;
  }
}

const digest = (text: string): Buffer => hash('sha256', text, 'buffer');

const asInUrls = (name: string): string => (name.includes(':') ? `[${name}]` : name.toLowerCase());

const hostOf = (url: string): URL | undefined => (URL.canParse(url) ? new URL(url) : undefined);

/** Whatever the scheme: something with TLS may stand in front. */
function isSameOrigin(origin: string, host: string | undefined): boolean {
  const theirs = hostOf(origin);
  return theirs !== undefined && theirs.host === hostOf(`${theirs.protocol}//${host}`)?.host;
}
