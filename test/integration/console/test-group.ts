/** Starts an engine, candidates and a console, for the tests and the screenshots. */
import { randomBytes } from 'node:crypto';
import { localSource } from '../../../demo/console/local-source.js';
import { CandidateGroup } from '../../../demo/election/candidate-group.js';
import { type Console, startConsole } from '../../../lib/console/console.js';
import { createTable } from '../../../lib/index.js';
import { resolveTimings } from '../../../lib/lease/timing.js';
import { engineClient, startEngine } from '../../../lib/local/engine/engine.js';
import { withConflicts } from '../../support/dynamo-rules/conflict-proxy.js';

export const TOKEN = 'a-token-of-the-tests';
const TABLE = 'tenure-console';

export interface TestGroup {
  readonly group: CandidateGroup;
  readonly client: ReturnType<typeof engineClient>;
  readonly tableName: string;
  readonly election: string;
  /** Opens a console, which the caller must close. */
  open(options?: { port?: number }): Promise<Console>;
  close(): Promise<void>;
}

interface TestGroupOptions {
  readonly candidates?: number;
  readonly leaseMs?: number;
  /** A running engine. Default: one is started, and stopped with the group. */
  readonly endpoint?: string;
  /** Default: a unique name, because a shared engine may already have elections. */
  readonly election?: string;
}

export async function startTestGroup({
  candidates = 3,
  leaseMs = 3_000,
  ...given
}: TestGroupOptions = {}): Promise<TestGroup> {
  const engine =
    given.endpoint === undefined ? await startEngine({ prefer: 'dynoxide' }).then(withConflicts) : undefined;
  const endpoint = engine?.endpoint ?? given.endpoint!;
  const client = engineClient(endpoint);
  await createTable({ client, tableName: TABLE, stream: false });
  const election = given.election ?? `console-${randomBytes(4).toString('hex')}`;
  const timings = resolveTimings({ leaseMs });
  const group = new CandidateGroup({
    endpoint,
    tableName: TABLE,
    election,
    timings,
    allowExternalKill: true,
  });
  for (let n = 0; n < candidates; n += 1) group.add();
  return {
    group,
    client,
    tableName: TABLE,
    election,
    open: ({ port = 0 } = {}) => {
      const title = `${engine?.name ?? 'an engine'} on this machine`;
      return startConsole({ source: localSource({ group, client, title }), port, token: TOKEN });
    },
    async close() {
      await group.close();
      client.destroy();
      await engine?.stop();
    },
  };
}
