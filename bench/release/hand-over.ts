/** The first planned hand-over among new processes, which is what a deployment gets. */
import { randomUUID } from 'node:crypto';
import { createTable } from '../../lib/dynamo/table.js';
import { engineClient } from '../../lib/local/engine/engine.js';
import type { Build } from '../../test/compat/builds.js';
import { TABLE } from '../planned/contender.js';
import { type Server, WARM_UP, withGroup } from '../planned/planned.js';
import { bundle } from '../setup.js';

/** The endpoints whose engine is warm, as DynamoDB always is. */
const warmed = new Set<string>();

/** @returns the time without a leader, in ms */
export async function measure(build: Build, endpoint: string, isQuick: boolean): Promise<number> {
  const program = await bundle('planned/contender-program');
  const server: Server = { system: 'tenure', title: 'Tenure', endpoint, entry: build.entries.tenure!.code };
  if (!warmed.has(endpoint)) {
    warmed.add(endpoint);
    await createTable({ client: engineClient(endpoint), tableName: TABLE, stream: false });
    await withGroup(server, program, randomUUID(), async (round) => {
      for (let n = 0; n < (isQuick ? 1 : 3 * WARM_UP); n += 1) await round('resign');
    });
  }
  return withGroup(server, program, randomUUID(), async (round) => (await round('resign')).gapMs);
}
