/** The options of a gateway, with their defaults, checked before anything is opened. */

import { TenureError } from '../base/errors.js';
import { wholeMs, wholeNumber } from '../base/option-checks.js';
import type { UdpOptions } from '../base/udp.js';
import type { CellEffects } from '../cell/context.js';
import type { CellOptions, CellTable } from '../cell/options.js';
import type { ZooKeeperSettings } from '../zookeeper/server/context.js';

/** Connections with TLS (`secureClientPort`). */
export interface TlsOptions {
  /** Where it listens for them; 0 for a free port. */
  readonly port: number;
  /** The private key of the server, and its certificate with those that it rests on: PEM texts. */
  readonly key: string | Buffer;
  readonly cert: string | Buffer;
  /** The authority that signs the certificates of clients. Each client must have one then. Default: none needs one. */
  readonly ca?: string | Buffer | undefined;
}

/** How ZooKeeper's protocol is served. The names in brackets are those of `zoo.cfg`. */
export interface ZooKeeperOptions {
  /** Where it listens for plain connections; 0 for a free port. Default 2181, and none if there is `tls` alone. */
  readonly port?: number | undefined;
  readonly tls?: TlsOptions | undefined;
  /** On which address. Default `127.0.0.1`: no other machine reaches it. `0.0.0.0` for all. */
  readonly host?: string | undefined;
  /** The unit of the two limits below, in ms (`tickTime`). Default 2 000. */
  readonly tickTimeMs?: number | undefined;
  /** The shortest time-out that a session gets, in ms. Default: 2 ticks. Never shorter than the lease of the cell. */
  readonly minSessionTimeoutMs?: number | undefined;
  /** The longest, in ms. Default: 20 ticks. */
  readonly maxSessionTimeoutMs?: number | undefined;
  /** The largest request, in bytes (`jute.maxbuffer`). Default 1 048 575. */
  readonly maxPacketBytes?: number | undefined;
  /** How many clients may be connected (`maxCnxns`). Default 20 000. */
  readonly maxConnections?: number | undefined;
  /**
   * How long a client may be connected without a session, in ms (`zookeeper.nio.sessionlessCnxnTimeout`). Default 10 000. It takes the
   * place of another.
   */
  readonly sessionlessMs?: number | undefined;
  /** How many watches all clients together may leave. Default 1 000 000. */
  readonly maxWatches?: number | undefined;
  /**
   * How often containers and `ttl` nodes are looked through for those whose time is over, in ms (`znode.container.checkIntervalMs`).
   * Default 60 000.
   */
  readonly containerCheckMs?: number | undefined;
  /** The user that may do everything: `super:` and the hash of its password (`superDigest`). Default: there is none. */
  readonly superDigest?: string | undefined;
}

export interface GatewayOptions extends Partial<CellOptions> {
  /** The table of the cell: any number of gateways share it. Default: the cell is kept in memory. */
  readonly table?: CellTable | undefined;
  /** Where a cell in memory is kept: gateways that are given the same one share it. Default: one of its own. */
  readonly memory?: CellEffects | undefined;
  readonly zookeeper?: ZooKeeperOptions | undefined;
  /**
   * Where it answers operators and monitors over HTTP: `/health`, `/metrics`, and ZooKeeper's `/commands`. Default: nowhere. On the address
   * of `zookeeper`, unless `host` says another.
   */
  readonly admin?: { readonly port: number; readonly host?: string | undefined } | undefined;
  /**
   * Where the gateways of a cell tell each other by UDP that something was written: then they look at once. Default: a free port, on the
   * address of `zookeeper`. Where no datagram arrives, they see it when they look next (`pollMs`).
   */
  readonly pokes?: UdpOptions | undefined;
  /** Called with what goes wrong; the gateway goes on by itself. Default: nothing is said. */
  readonly report?: ((error: TenureError) => void) | undefined;
}

/** The longest that any of these times may be. */
export const MOST_MS = 86_400_000;

/** @throws TenureError `BadOption` */
export function settingsOf(options: ZooKeeperOptions, leaseMs: number): ZooKeeperSettings {
  const tickTimeMs = wholeMs('tickTimeMs', options.tickTimeMs ?? 2_000, 1, MOST_MS);
  const shortest = options.minSessionTimeoutMs ?? Math.max(leaseMs, 2 * tickTimeMs);
  const minSessionTimeoutMs = wholeMs('minSessionTimeoutMs', shortest, leaseMs, MOST_MS);
  const longest = options.maxSessionTimeoutMs ?? Math.max(minSessionTimeoutMs, 20 * tickTimeMs);
  return {
    tickTimeMs,
    minSessionTimeoutMs,
    maxSessionTimeoutMs: wholeMs('maxSessionTimeoutMs', longest, minSessionTimeoutMs, MOST_MS),
    maxPacketBytes: wholeNumber('maxPacketBytes', options.maxPacketBytes ?? 0xf_ffff, 1_024, 64 << 20),
    maxConnections: wholeNumber('maxConnections', options.maxConnections ?? 20_000, 1, 1_000_000),
    sessionlessMs: wholeMs('sessionlessMs', options.sessionlessMs ?? 10_000, 1, MOST_MS),
    maxWatches: wholeNumber('maxWatches', options.maxWatches ?? 1_000_000, 0, 100_000_000),
    superDigest: digest(options.superDigest),
  };
}

function digest(value: unknown): string | undefined {
  if (value === undefined || (typeof value === 'string' && /^[^:]+:[^:]+$/.test(value))) return value;
  throw new TenureError(
    'BadOption',
    '`superDigest` must be a name, a colon and the hash of its password: `super:D/In...`.',
  );
}
