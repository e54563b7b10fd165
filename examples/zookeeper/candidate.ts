/**
 * Leader election with ZooKeeper, as its own documentation describes it. It uses a stock client, and nothing from Tenure.
 * `npx tsx examples/zookeeper/candidate.ts 127.0.0.1:2181 ada`
 */
import { CreateMode, createClient, State } from 'node-zookeeper-client';

const [servers = '127.0.0.1:2181', name = `candidate-${process.pid}`] = process.argv.slice(2);

const ROOT = '/election';
const client = createClient(servers, { sessionTimeout: 4_000, spinDelay: 100 });

/** Each candidate creates a sequential node, which is deleted when its session ends. */
function campaign(): void {
  client.mkdirp(ROOT, (error) => {
    if (error) throw error;
    client.create(`${ROOT}/candidate-`, Buffer.from(name), CreateMode.EPHEMERAL_SEQUENTIAL, (error, path) => {
      if (error) throw error;
      console.log(`${name} created ${path}`);
      checkPosition(path.slice(ROOT.length + 1));
    });
  });
}

/** The lowest number leads. Every other candidate watches its predecessor, and checks again when that node is deleted. */
function checkPosition(mine: string): void {
  const again = () => checkPosition(mine);
  const retry = () => setTimeout(again, 100); // the connection was lost; the client reconnects
  client.getChildren(ROOT, (error, children) => {
    if (error) return retry();
    const before = children.filter((child) => child < mine).sort();
    if (before.length === 0) return console.log(`${name} leads`);
    client.exists(`${ROOT}/${before.at(-1)}`, again, (error, stat) => {
      if (error) retry();
      else if (!stat) again();
    });
  });
}

client.once('connected', campaign);
client.on('state', (state) => {
  if (state === State.EXPIRED) process.exit(1); // another candidate may lead by now
});
client.connect();
