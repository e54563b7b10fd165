/** The options with which an HTTP agent connects, and how they are compared. */
import { hash } from 'node:crypto';
import type { Agent } from 'node:http';
import type { AgentOptions } from 'node:https';
import { proxyEnvOf } from '../base/node-proxy.js';

/** An agent's options, such as certificates, the proxy and DNS lookup, without its pool limits and timeout. */
export function connectOptionsOf(agent: Agent): AgentOptions {
  const { maxSockets, maxTotalSockets, timeout, ...options } = (agent as unknown as { options: AgentOptions }).options;
  const proxyEnv = proxyEnvOf(agent);
  return { ...options, ...(proxyEnv && { proxyEnv }) };
}

export interface Fingerprint {
  /** Equal only for options that connect in the same way. */
  readonly digest: string;
  /** False if an option is compared by identity, such as a function or a `secureContext`. */
  readonly isPlainData: boolean;
}

const identities = new WeakMap<object, number>();
let nextIdentity = 0;

/** `isDeepStrictEqual` would not do: it cannot see the certificates in a `secureContext`. */
export function fingerprintOf(options: object): Fingerprint {
  let isPlainData = true;
  const describe = (value: unknown, parents: readonly unknown[]): unknown => {
    if (!isObject(value)) return [typeof value, String(value)];
    if (Buffer.isBuffer(value)) return ['bytes', hash('sha256', value)];
    const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
    if (isPlain && !parents.includes(value)) {
      return Object.entries(value).map(([name, member]) => [name, describe(member, [...parents, value])]);
    }
    isPlainData = false;
    if (!identities.has(value)) identities.set(value, nextIdentity++);
    return identities.get(value);
  };
  const digest = hash('sha256', JSON.stringify(describe(options, [])));
  return { digest, isPlainData };
}

const isObject = (value: unknown): value is object => Object(value) === value;
