/** A candidate of ZooKeeper's election recipe: an ephemeral sequential node that watches the one before it. */
import { WireClient } from '../../lib/cells/zookeeper/wire/client.js';
import { OPERATION } from '../../lib/cells/zookeeper/wire/codes.js';
import { answered, create } from '../zookeeper-client.js';
import type { StartContender } from './contender.js';

const EPHEMERAL_SEQUENTIAL = 3;
const PING_MS = 10_000;

export const zookeeper: StartContender = async ({ id, name, port }, on) => {
  const client = await WireClient.connect(port);
  setInterval(() => void client.request(OPERATION.ping), PING_MS);
  const root = `/${name}`;
  await create(client, root); // refused if another candidate came first
  let mine = '';
  let version = 0;
  const campaign = async () => {
    mine = (await answered(create(client, `${root}/n`, EPHEMERAL_SEQUENTIAL))).body.text();
    version = 0;
    on.ready();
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
  void campaign();
  return {
    write: () =>
      answered(client.request(OPERATION.setData, (to) => to.text(mine).bytes(Buffer.from(id)).int(version++))),
    async resign() {
      on.lost();
      await answered(client.request(OPERATION.delete, (to) => to.text(mine).int(-1)));
      await campaign();
    },
  };
};
