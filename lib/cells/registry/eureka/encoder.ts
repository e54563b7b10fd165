/**
 * Encodes Eureka's lists from cached fragments of about 32 instances. The instances themselves decide where a fragment
 * ends, so a change makes only its own fragment be encoded and compressed again.
 *
 * A change shows in the next fetch. Only `lastRenewalTimestamp` can be up to 30 s old.
 */
import { hash } from 'node:crypto';
import type { Clock } from '../../../base/clock.js';
import { ReadCache } from '../../gateway/read-cache.js';
import { instanceKey, weightOf } from '../machine/state.js';
import type { Instance } from '../machine/types.js';
import { BODY_AGE_MS } from '../server/bodies.js';
import type { Parts } from '../server/chunks.js';
import { type Deflated, deflate, GZIP_HEADER, GzipTrailer } from './gzip.js';
import { toXml } from './xml.js';

export interface Encoding {
  readonly format: 'json' | 'xml';
  readonly isGzip: boolean;
}

const MEAN_INSTANCES = 32;
const MAX_FRAGMENT_WEIGHT = 48_000;
const CACHE_BYTES = 24 << 20;
/** The time of an instance's last renewal is at most as old as in Eureka's own cache. */
const FRAGMENT_AGE_MS = 30_000 - BODY_AGE_MS;

/** The texts around the instances. */
const SYNTAX = {
  json: {
    record: (record: object) => JSON.stringify(record),
    comma: ',',
    openApp: (name: string) => `{"name":${JSON.stringify(name)},"instance":[`,
    closeApp: ']}',
    aroundApp: ['{"application":', '}'],
    openAll: (head: object) => `{"applications":${JSON.stringify(head).slice(0, -1)},"application":[`,
    closeAll: ']}}',
  },
  xml: {
    record: (instance: object) => toXml({ instance }),
    comma: '',
    openApp: (name: string) => `<application>${toXml({ name })}`,
    closeApp: '</application>',
    aroundApp: ['', ''],
    openAll: (head: object) => `<applications>${toXml(head)}`,
    closeAll: '</applications>',
  },
} as const;

type Piece = Buffer | Deflated;
/** Grouped by application. Undefined stands for an instance that was skipped. */
type Instances = Iterable<Instance | undefined>;

interface Facts {
  /** Names this version of the instance, without keeping it alive. */
  readonly serial: number;
  /** What it adds to its fragment. It is infinite for one that ends it. */
  readonly weight: number;
}

/** The instances of one fragment. */
interface Group {
  readonly instances: readonly Instance[];
  /** Their serials. */
  readonly key: string;
}

const pieceOf = (text: string, { isGzip }: Encoding): Piece =>
  isGzip ? deflate(Buffer.from(text)) : Buffer.from(text);

export class Encoder {
  readonly #fragments: ReadCache<Piece>;
  readonly #facts = new WeakMap<Instance, Facts>();
  /** The last complete group that began with each instance. Comparing with it is faster than forming it again. */
  readonly #groupFrom = new WeakMap<Instance, Group>();
  #serial = 0;

  /** @param recordOf returns an instance in the shape of Eureka's JSON */
  constructor(
    clock: Clock,
    private readonly recordOf: (instance: Instance) => object,
  ) {
    this.#fragments = new ReadCache(CACHE_BYTES, { clock, maxAgeMs: FRAGMENT_AGE_MS });
  }

  /** @param head the fields before the applications */
  applications(head: object, instances: Instances, encoding: Encoding): Parts {
    const { openAll, closeAll } = SYNTAX[encoding.format];
    return this.#document(openAll(head), instances, closeAll, encoding);
  }

  application(instances: Instances, encoding: Encoding): Parts {
    const [open, close] = SYNTAX[encoding.format].aroundApp;
    return this.#document(open, instances, close, encoding);
  }

  *instance(instance: Instance, { format }: Encoding): Parts {
    const document = { instance: this.recordOf(instance) };
    yield format === 'json' ? JSON.stringify(document) : toXml(document);
  }

  *#document(open: string, instances: Instances, close: string, encoding: Encoding): Parts {
    const trailer = new GzipTrailer();
    const bytesOf = (piece: Piece): Buffer => {
      if (Buffer.isBuffer(piece)) return piece;
      trailer.add(piece);
      return piece.blocks;
    };
    const textOf = (text: string) => (encoding.isGzip ? bytesOf(pieceOf(text, encoding)) : text);
    if (encoding.isGzip) yield GZIP_HEADER;
    yield textOf(open);
    let lastApp: string | undefined;
    for (const group of this.#groups(instances)) {
      yield group && bytesOf(this.#fragment(group, lastApp, encoding));
      lastApp = group?.instances.at(-1)?.app ?? lastApp;
    }
    yield textOf((lastApp === undefined ? '' : SYNTAX[encoding.format].closeApp) + close);
    if (encoding.isGzip) yield trailer.bytes();
  }

  *#groups(instances: Instances): Generator<Group | undefined> {
    let members: Instance[] = [];
    let known: Group | undefined;
    let weight = 0;
    for (const instance of instances) {
      if (instance === undefined) {
        yield;
        continue;
      }
      if (members.length === 0) known = this.#groupFrom.get(instance);
      if (known !== undefined && known.instances[members.length] !== instance) {
        known = undefined;
        for (const member of members) weight += this.#factsOf(member).weight;
      }
      members.push(instance);
      if (known === undefined) weight += this.#factsOf(instance).weight;
      if (known ? members.length < known.instances.length : weight < MAX_FRAGMENT_WEIGHT) continue;
      if (known === undefined) {
        known = this.#groupOf(members);
        this.#groupFrom.set(members[0]!, known);
      }
      yield known;
      members = [];
      weight = 0;
    }
    if (members.length > 0) yield this.#groupOf(members);
  }

  #groupOf(instances: readonly Instance[]): Group {
    return { instances, key: instances.map((one) => this.#factsOf(one).serial).join() };
  }

  #factsOf(instance: Instance): Facts {
    let facts = this.#facts.get(instance);
    if (facts !== undefined) return facts;
    const isLast = hash('sha256', instanceKey(instance.app, instance.id), 'buffer')[0]! % MEAN_INSTANCES === 0;
    facts = { serial: ++this.#serial, weight: isLast ? Number.POSITIVE_INFINITY : weightOf(instance) };
    this.#facts.set(instance, facts);
    return facts;
  }

  /** @param lastApp the application of the instance before these */
  #fragment({ instances, key: serials }: Group, lastApp: string | undefined, encoding: Encoding): Piece {
    const key = `${encoding.format} ${encoding.isGzip} ${serials} ${lastApp ?? ''}`;
    const known = this.#fragments.get(key);
    if (known !== undefined) return known;
    const { record, comma, openApp, closeApp } = SYNTAX[encoding.format];
    const texts = instances.map((one, n) => {
      const before = instances[n - 1]?.app ?? lastApp;
      const gap = before === one.app ? comma : (before === undefined ? '' : closeApp + comma) + openApp(one.app);
      return gap + record(this.recordOf(one));
    });
    const piece = pieceOf(texts.join(''), encoding);
    this.#fragments.set(key, piece, (Buffer.isBuffer(piece) ? piece : piece.blocks).length);
    return piece;
  }
}
