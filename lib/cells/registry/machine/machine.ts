/** The registry as a state machine: Consul's keys, sessions and catalog, and Eureka's instances. Every command runs in session 0. */
import type { Machine, MachineTypes } from '../../cell/machine.js';
import { setSerfHealth } from './catalog.js';
import { createSession, deregister, destroySession, expireTtl, reap, register, updateCheck } from './consul.js';
import { applyEureka, removeInstance } from './eureka.js';
import { freeze, restore, save } from './snapshot.js';
import { instanceKey, State, type Timer } from './state.js';
import { Transaction } from './transaction.js';
import type { Change, Command, Result } from './types.js';

/** Leaves room for more writes than a cell can take in a thousand years. */
const MAX_RAISED_INDEX = 2 ** 52;

export type RegistryTypes = MachineTypes<State, Command, Result, Change>;

export const registry: Machine<RegistryTypes> = {
  name: 'registry/1',
  version: 3,
  deltasSince: 3,
  create: () => new State(),
  apply(state, command, { index, at }) {
    state.logIndex = index;
    const result = apply(state, command, at);
    return { result, events: state.commit() };
  },
  endSession: () => [],
  skip,
  save,
  freeze,
  restore,
};

function apply(state: State, command: Command, at: number): Result {
  switch (command.do) {
    case 'kv': {
      const transaction = new Transaction(state);
      const result = transaction.run(command.operations);
      if (result.error) return result;
      transaction.commit();
      return command.returns ? result : {};
    }
    case 'createSession':
      return createSession(state, command.session, command.node);
    case 'destroySession':
      destroySession(state, command.id);
      return {};
    case 'register':
      return register(state, command);
    case 'deregister':
      return deregister(state, command);
    case 'updateCheck':
      return updateCheck(state, command);
    case 'quota':
      state.quota = command.bytes;
      return {};
    case 'renew':
    case 'expire':
    case 'tick':
      for (const id of state.timers.apply(command, state.logIndex)) expire(state, id, at);
      return {};
    default:
      return applyEureka(state, command, at);
  }
}

/** Its subject may be gone, because an earlier timer of the same command has removed it. */
function expire(state: State, id: string, at: number): void {
  const [kind, subject, part = ''] = JSON.parse(id) as Timer;
  const node = state.nodes.get(subject);
  const instance = state.instances.get(instanceKey(subject, part));
  if (kind === 'session') destroySession(state, subject);
  else if (kind === 'host' && node?.record.kind === 'host') setSerfHealth(state, node, false);
  else if (kind === 'ttl' && node) expireTtl(state, node, part);
  else if (kind === 'critical' && node) reap(state, node, part);
  else if (kind === 'instance' && instance) {
    removeInstance(state, instance, at);
    state.changes.add(`expired:${id}`);
  } else if (kind === 'delta' && !state.isRunning('delta', subject, part)) state.leaveDelta(subject, part);
}

/** Clients may hold sessions and indexes that the backup lacks. So no session stays, and no index is used again. */
function skip(state: State, count: number, keepsClients = false): boolean {
  if (state.index + count >= MAX_RAISED_INDEX) return false;
  state.index += count;
  state.logIndex = 0;
  if (!keepsClients) for (const id of [...state.sessions.keys()]) destroySession(state, id);
  state.touch(...state.indexes.keys());
  state.commit();
  return true;
}
