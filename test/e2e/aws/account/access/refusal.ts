/** Checks that a refused direct write returns the item. A leader needs it to recognise its own write after a lost response. */
import { sendUpdate } from '../../../../../lib/dynamo/conditional-update.js';
import { DirectRequests } from '../../../../../lib/dynamo/direct/sender.js';
import { absent } from '../../../../../lib/dynamo/expression.js';
import type { Environment } from '../../environment.js';
import { candidateOf, ELECTION, keyIn, type Outputs } from './roles.js';

export async function directRefusal({ cloud, report }: Environment, app: Outputs): Promise<void> {
  const client = await candidateOf(cloud, app);
  // Without a fallback, so a direct request that AWS rejects is not repeated through the SDK.
  const direct = new DirectRequests(client, client);
  const [table, key] = [app.outputs.TableName!, keyIn(`election#${ELECTION}`)];
  await sendUpdate(direct, table, key, { when: [], set: { word: 'old' }, remove: [] }); // the SDK builds the first
  const { applied, item } = await sendUpdate(direct, table, key, {
    when: [absent('pk')],
    set: { word: 'new' },
    remove: [],
  });
  const came = { direct: direct.count, applied, word: item?.word?.S };
  report.equal('a direct write is refused, and returns the old item', came, { direct: 1, applied: false, word: 'old' });
}
