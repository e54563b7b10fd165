/** A candidate of ZooKeeper's election recipe: an ephemeral sequential node that watches the one before it. */
import { WireClient } from '../../lib/cells/zookeeper/wire/client.js';
import { OPERATION } from '../../lib/cells/zookeeper/wire/codes.js';
import { answered, create } from '../zookeeper-client.js';
import type { System } from './system.js';

const EPHEMERAL_SEQUENTIAL = 3;

export const zookeeper: System = ({ name, port, leaseMs, heartbeatMs }, on) => {
  const root = `/${name}`;
  let client: WireClient;
  let mine = '';
  const campaign = async () => {
    mine = (await answered(create(client, `${root}/n`, EPHEMERAL_SEQUENTIAL))).body.text();
    for (;;) {
      const { body } = await answered(client.request(OPERATION.getChildren, (to) => to.text(root).boolean(false)));
      const line = body.list(() => `${root}/${body.text()}`).sort();
      const before = line[line.indexOf(mine) - 1];
      if (before === undefined) return on.elected();
      const changed = new Promise((heard) => {
        client.onEvent = heard;
      });
      const { error } = await client.request(OPERATION.getData, (to) => to.text(before).boolean(true));
      if (error === 0) await changed;
    }
  };
  const start = async () => {
    client = await WireClient.connect(port!, { timeoutMs: leaseMs });
    setInterval(() => client.request(OPERATION.ping).then(() => on.renewed?.()), heartbeatMs);
    await create(client, root); // refused if another candidate came first
    await campaign();
  };
  void start();
  return {
    async resign() {
      on.lost('resigned');
      await answered(client.request(OPERATION.delete, (to) => to.text(mine).int(-1)));
      await campaign();
    },
    async close() {
      on.lost('closed');
      await client.request(OPERATION.closeSession);
    },
  };
};
