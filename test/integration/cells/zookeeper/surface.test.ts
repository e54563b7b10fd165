/** Checks the supported and unsupported requests in the manual against a gateway. */
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type Gateway, startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';
import { WireClient } from '../../../../lib/cells/zookeeper/wire/client.js';
import { ERROR, type ErrorName, OPERATION } from '../../../../lib/cells/zookeeper/wire/codes.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { cellsAfter, tableAt } from '../../../support/markers.mjs';

ignoreStalls();

const TABLE = tableAt('zookeeper-requests');
const REQUESTS = [...TABLE.matchAll(/^\| (`.*`) \| (.*) \|$/gm)].flatMap(([, names, answered]) =>
  names!.split(', ').map((name) => ({ name: name.slice(1, -1) as keyof typeof OPERATION, answered: answered! })),
);

/** The words in backticks of a row in the table of monitoring commands. */
const listed = (marker: string): string[] =>
  [
    ...cellsAfter(marker)
      .join()
      .matchAll(/`(\w+)`/g),
  ].map(([, word]) => word!);

let gateway: Gateway;
beforeAll(async () => {
  gateway = await startGateway(zookeeperProtocol, { zookeeper: { port: 0 }, admin: { port: 0 } });
});
afterAll(() => gateway.close());

test('the guide lists every opcode', () => {
  expect(REQUESTS.map(({ name }) => name).sort()).toEqual(Object.keys(OPERATION).sort());
});

test.each(REQUESTS.filter(({ name, answered }) => name === 'reconfig' || /^no\b/i.test(answered)))(
  '$name fails with the documented code',
  async ({ name, answered }) => {
    const client = await WireClient.connect(gateway.port);
    const code = /`(\w+)`/.exec(answered)![1] as ErrorName;
    expect((await client.request(OPERATION[name])).error).toBe(ERROR[code]);
    await client.hangUp();
  },
);

test('an unknown opcode gets an error, and closes the connection', async () => {
  const client = await WireClient.connect(gateway.port);
  expect((await client.request(77)).error).toBe(ERROR.UNIMPLEMENTED);
  await client.closed;
});

const answerTo = (word: string, { port } = gateway): Promise<string> =>
  new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1', () => socket.write(word));
    let answer = '';
    socket.setEncoding('utf8').on('data', (text) => {
      answer += text;
    });
    socket.on('error', reject).on('close', () => resolve(answer));
  });

test('four-letter words are answered or refused as listed', async () => {
  const [answered, refused] = [listed('four-letter-answered'), listed('four-letter-refused')];
  expect([answered.length, refused.length]).toEqual([9, 9]);
  for (const word of answered) expect(await answerTo(word), word).toMatch(/^(?!.*not executed)./s);
  for (const word of refused) expect(await answerTo(word), word).toContain(`${word} is not executed`);
});

test('a whitelist refuses the other words, except `srvr`', async () => {
  const strict = await startGateway(zookeeperProtocol, { zookeeper: { port: 0, allowedWords: ['ruok'] } });
  onTestFinished(() => strict.close());
  const answers = await Promise.all(['ruok', 'srvr', 'cons', 'stat'].map((word) => answerTo(word, strict)));
  expect(answers.map((answer) => answer.includes('is not executed'))).toEqual([false, false, true, true]);
});

test.each([
  [undefined, false],
  [['cons', 'stat'], true],
])('with required SASL and the whitelist %j, `cons` and `stat` show the clients: %s', async (allowedWords, isShown) => {
  const sasl = { users: new Map([['ada', 'secret']]), isRequired: true };
  const strict = await startGateway(zookeeperProtocol, { zookeeper: { port: 0, sasl, allowedWords } });
  onTestFinished(() => strict.close());
  await WireClient.connect(strict.port);
  const [cons, stat] = [await answerTo('cons', strict), await answerTo('stat', strict)];
  expect([cons.includes('/127.0.0.1:'), stat.includes('/127.0.0.1:')]).toEqual([isShown, isShown]);
  expect(stat).toContain('Mode:');
});

test("`cons` has ZooKeeper's fields in its order, with the last request of each session", async () => {
  const client = await WireClient.connect(gateway.port);
  const fieldsOfSession = async () => {
    const line = (await answerTo('cons')).split('\n').findLast((one) => one.includes('sid='))!;
    return Object.fromEntries([...line.matchAll(/(\w+)=([^,)]*)/g)].map(([, name, value]) => [name, value]));
  };
  expect(await fieldsOfSession()).toMatchObject({ lop: 'SESS', lcxid: '0x0' });
  await client.request(OPERATION.ping);
  const { sid, lop, lcxid, lzxid, ...numbers } = await fieldsOfSession();
  const names = 'queued recved sent sid lop est to lcxid lzxid lresp llat minlat avglat maxlat';
  expect([Object.keys(await fieldsOfSession()).join(' '), lop]).toEqual([names, 'PING']);
  for (const hex of [sid, lcxid, lzxid]) expect(hex).toMatch(/^0x[\da-f]+$/);
  for (const number of Object.values(numbers)) expect(number).toMatch(/^\d+$/);
  await client.hangUp();
});

test('the HTTP commands are those listed', async () => {
  const response = await fetch(`${gateway.adminUrl}/commands`);
  expect(await response.json()).toEqual({ commands: listed('zookeeper-http-commands') });
});
