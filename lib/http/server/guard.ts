/**
 * Request checks for the agent and the console. Both listen on loopback, but a local browser runs pages from anywhere.
 * DNS rebinding shows in the Host header. Any other cross-origin request shows in Origin, or in Sec-Fetch-Site, which
 * browsers always send and pages cannot change.
 */
import { hash, timingSafeEqual } from 'node:crypto';
import { isIP } from 'node:net';
import type { Context, MiddlewareHandler } from 'hono';
import { show } from '../../base/errors.js';

export const MIN_TOKEN_LENGTH = 16;

/** The status of each rejection that happens before routing. */
export const REFUSAL_STATUS = {
  WrongHost: 421,
  ForeignOrigin: 403,
  Unauthorised: 401,
  BodyTooLarge: 413,
  Overloaded: 503,
} as const;

type RefusalCode = keyof typeof REFUSAL_STATUS;
/** Creates the error that the server responds with. */
export type Refuse = (code: RefusalCode, detail: string) => Error;

export interface GuardOptions {
  /** The names and addresses to accept in the Host header, without ports. */
  readonly names: Iterable<string>;
  /** Whether to accept any IP address too, since only names can be rebound. Default `false`. */
  readonly anyAddress?: boolean;
  /** The path of a page that other sites may link to. Default: none. */
  readonly page?: string;
  /** Default: no authentication. */
  readonly token?: string;
  readonly refuse: Refuse;
}

export class RequestGuard {
  readonly #names: ReadonlySet<string>;

  constructor(private readonly options: GuardOptions) {
    this.#names = new Set([...options.names].map(asInUrls));
  }

  /** Rejects requests for another host, and requests from pages of another origin, including other local ports. */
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
        throw refuse('ForeignOrigin', `Cross-origin requests from ${show(origin)} are not allowed.`);
      }
      const site = c.req.header('sec-fetch-site') ?? 'none';
      if (site !== 'none' && site !== 'same-origin' && !this.#isLink(c)) {
        throw refuse('ForeignOrigin', `Cross-origin requests (${show(site)}) are not allowed.`);
      }
      await next();
    };
  }

  /** Rejects requests without the bearer token, if one is configured. */
  get checkToken(): MiddlewareHandler {
    return async (c, next) => {
      if (!this.accepts(/^Bearer (.+)$/.exec(c.req.header('authorization') ?? '')?.[1])) {
        throw this.options.refuse(
          'Unauthorised',
          "The request needs this server's token in the header `Authorization: Bearer <token>`.",
        );
      }
      await next();
    };
  }

  accepts(token: string | undefined): boolean {
    return this.options.token === undefined || isToken(token, this.options.token);
  }

  #trustsHost(host: string | undefined): boolean {
    const name = hostOf(`http://${host ?? ''}`)?.hostname;
    if (!name) return false;
    return this.#names.has(name) || (this.options.anyAddress === true && isIP(name.replace(/^\[|\]$/g, '')) > 0);
  }

  /** Whether this is a top-level navigation to the page, whose content the linking page cannot read. */
  #isLink({ req }: Context): boolean {
    const isWindow = req.header('sec-fetch-mode') === 'navigate' && req.header('sec-fetch-dest') === 'document';
    return isWindow && req.method === 'GET' && req.path === this.options.page;
  }
}

/** Compares in constant time. */
export const isToken = (given: string | undefined, token: string): boolean =>
  given !== undefined && timingSafeEqual(digest(given), digest(token));

const digest = (text: string): Buffer => hash('sha256', text, 'buffer');

const asInUrls = (name: string): string => (name.includes(':') ? `[${name}]` : name.toLowerCase());

const hostOf = (url: string): URL | undefined => (URL.canParse(url) ? new URL(url) : undefined);

/** Ignores the scheme, because a proxy may terminate TLS. */
function isSameOrigin(origin: string, host: string | undefined): boolean {
  const theirs = hostOf(origin);
  return theirs !== undefined && theirs.host === hostOf(`${theirs.protocol}//${host}`)?.host;
}
