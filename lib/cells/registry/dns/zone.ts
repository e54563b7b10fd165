/**
 * Answers a question from the registry's state. It never asks another server.
 *
 * The domain itself has SOA and NS records. In the names of RFC 2782, `service` is optional. An `addr` name is the SRV target
 * of an instance with its own address, and one with an IPv4 address does not get its node's IPv6 address. Other domains and
 * the reverse names of unknown addresses get REFUSED, also with recursors, where Consul 1.7.3 gives SERVFAIL.
 */
import type { Clock } from '../../../base/clock.js';
import { nodeView } from '../consul/views.js';
import type { State } from '../machine/state.js';
import type { NodeDefinition } from '../machine/types.js';
import { answers, mainAddress, nodeAddress } from './addresses.js';
import { Hosts } from './hosts.js';
import type { Entry, Reply } from './message.js';
import { Names, type Subject } from './names.js';
import type { DnsSettings } from './options.js';
import { type Address, ASKED, addressRecord, type DnsRecord, metadataRecord, recordOf } from './records.js';
import { Services, type Targets } from './services.js';

export interface ZoneOptions {
  readonly settings: DnsSettings;
  readonly datacenter: string;
  /** The node of this gateway's machine. */
  readonly node: NodeDefinition;
  /** Returns undefined while this gateway must not answer. */
  readonly state: () => State | undefined;
  readonly clock: Clock;
  /** From 0 up to 1, for shuffling. */
  readonly random: () => number;
}

/** How many host names within the domain are followed in a row, and how many records each adds. Both are Consul's. */
const MAX_DEPTH = 3;
const MAX_FOLLOWED_RECORDS = 5;

export class Zone {
  readonly #names: Names;
  readonly #services: Services;
  readonly #hosts: Hosts;
  readonly #nodeTtl: number;
  readonly #nameServer: Entry;
  #soa: { readonly serial: number; readonly entry: Entry } | undefined;

  constructor(private readonly options: ZoneOptions) {
    const { settings, datacenter, node } = options;
    this.#names = new Names(settings.domain, datacenter);
    this.#hosts = new Hosts(node, this.#names);
    this.#services = new Services(settings, this.#names, this.#hosts, options.random);
    const ttl = settings.nodeTtlMs / 1_000;
    this.#nodeTtl = ttl;
    const ip = mainAddress(node);
    const server = this.#names.of('node', node.name) ?? (ip ? this.#names.ofIp(ip) : `ns.${settings.domain}`);
    const answer = recordOf(settings.domain, { type: 'NS', ttl, data: server }, server);
    this.#nameServer = { answer, additionals: ip && [addressRecord(server, ip, ttl)] };
  }

  /**
   * The entries must be read before the state changes.
   * @param name in lower case, without a final dot
   */
  answer(name: string, type: string): Reply {
    const subject = this.#names.parse(name);
    if (subject.kind === 'otherDomain') return { rcode: 'REFUSED' };
    if (type === 'AXFR' || type === 'IXFR') return { rcode: 'NOTIMP' };
    const state = this.options.state();
    if (state === undefined || subject.kind === 'otherDatacenter') return { rcode: 'SERVFAIL' };
    if (subject.kind === 'reverse') return this.#reverse(state, subject.ip, type);
    // As in Consul, these two are answered for the zone whatever the name is.
    if (type === 'SOA') return { rcode: 'NOERROR', entries: [this.#soaEntry()], authority: this.#nameServer };
    if (type === 'NS') return { rcode: 'NOERROR', entries: [this.#nameServer] };
    const entries = this.#lookUp(state, subject, type, 0);
    if (entries === undefined) return { rcode: 'NXDOMAIN', authority: this.#soaEntry() };
    const isEmpty = Array.isArray(entries) && entries.length === 0;
    return isEmpty ? { rcode: 'NOERROR', authority: this.#soaEntry() } : { rcode: 'NOERROR', entries };
  }

  isOutside(name: string): boolean {
    return this.#names.parse(name.toLowerCase()).kind === 'otherDomain';
  }

  /** Returns undefined if the name does not exist, and an empty array if it has no record of this type. */
  #lookUp(state: State, subject: Subject, type: string, depth: number): Iterable<Entry> | undefined {
    if (subject.kind === 'addr') return this.#address(state, subject.ip, type, depth);
    if (subject.kind === 'node') {
      const node = this.#hosts.node(state, subject.node);
      return node && this.#node(state, node, type, depth);
    }
    if (subject.kind !== 'service') return undefined;
    for (const reading of subject.readings) {
      const targets = this.#services.targets(state, reading, type);
      if (targets !== undefined) return targets.draw(0) ? this.#shuffled(state, targets, type, depth) : [];
    }
    return undefined;
  }

  #node(state: State, node: NodeDefinition, type: string, depth: number): Entry[] {
    const address = type === 'TXT' || type === 'SRV' ? undefined : nodeAddress(node, type);
    const entries = address ? this.#address(state, address, type, depth) : [];
    if (depth > 0 || (type !== 'TXT' && type !== 'ANY')) return entries;
    const pairs = Object.entries(nodeView(node, this.options.datacenter).Meta ?? {});
    return [...entries, ...pairs.map(([key, value]) => ({ answer: metadataRecord(key, value, this.#nodeTtl) }))];
  }

  #address(state: State, address: Address, type: string, depth: number): Entry[] {
    if (!answers(address, type)) return [];
    const records = [addressRecord(ASKED, address, this.#nodeTtl), ...this.#follow(state, address, type, depth)];
    return records.map((answer) => ({ answer }));
  }

  /** Shuffles only as far as the entries are read. */
  *#shuffled(state: State, targets: Targets, type: string, depth: number): Generator<Entry, void> {
    const limit = (type !== 'SRV' && this.options.settings.aRecordLimit) || Number.POSITIVE_INFINITY;
    for (let n = 0; n < limit; n++) {
      const target = targets.draw(n);
      if (target === undefined) return;
      const entry = this.#services.entryOf(target);
      if (target.address.type !== 'CNAME') yield entry;
      else if (type === 'SRV') yield { ...entry, additionals: this.#follow(state, target.address, 'ANY', depth) };
      else {
        yield entry;
        for (const answer of this.#follow(state, target.address, type, depth)) yield { answer };
        return;
      }
    }
  }

  /** The addresses of a host name within the domain. Any other is left to the recursors. */
  #follow(state: State, address: Address, type: string, depth: number): DnsRecord[] {
    if (address.type !== 'CNAME' || depth >= MAX_DEPTH || !['A', 'AAAA', 'ANY'].includes(type)) return [];
    const records: DnsRecord[] = [];
    for (const { answer } of this.#lookUp(state, this.#names.parse(address.text.toLowerCase()), type, depth + 1) ?? [])
      if (records.push({ ...answer, owner: answer.owner || address.text }) === MAX_FOLLOWED_RECORDS) break;
    return records;
  }

  /** An address that the catalog lacks belongs to some other server. */
  #reverse(state: State, ip: Address, type: string): Reply {
    const data = this.#hosts.nameOf(state, ip);
    if (data === undefined) return { rcode: 'REFUSED' };
    const isAsked = type === 'PTR' || type === 'ANY';
    return { rcode: 'NOERROR', entries: isAsked ? [{ answer: recordOf(ASKED, { type: 'PTR', ttl: 0, data }) }] : [] };
  }

  #soaEntry(): Entry {
    const serial = Math.floor(this.options.clock.now().wall / 1_000) % 2 ** 32;
    if (this.#soa?.serial !== serial) {
      const { domain, negativeTtlMs } = this.options.settings;
      const ttl = negativeTtlMs / 1_000;
      const times = { serial, refresh: 3_600, retry: 600, expire: 86_400, minimum: ttl };
      const data = { mname: `ns.${domain}`, rname: `hostmaster.${domain}`, ...times };
      this.#soa = { serial, entry: { answer: recordOf(domain, { type: 'SOA', ttl, data }) } };
    }
    return this.#soa.entry;
  }
}
