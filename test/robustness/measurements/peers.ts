/** `npm run peers`: measures the failure detection of peers in simulated clusters, and puts the tables into docs/peers.md. */
import '../../support/no-aws.js';
import { readFile, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { table } from '../../support/costs.js';
import { measure, suspectedBesideSlow } from '../../support/simulation/cluster/peers/measure.js';

const DOCUMENT = fileURLToPath(new URL('../../../docs/peers.md', import.meta.url));
const SIZES = [
  { members: 10, groups: 40, deaths: 1, quietSeconds: 60 },
  { members: 100, groups: 10, deaths: 4, quietSeconds: 60 },
  { members: 1_000, groups: 1, deaths: 20, quietSeconds: 10 },
];

const HEAD = [
  'members',
  'loss',
  'first suspicion',
  'all suspect it',
  'all report it',
  'wrongly reported',
  'wrongly left out',
  'datagrams',
];

async function main(): Promise<void> {
  const rows: string[][] = [];
  for (const size of SIZES) {
    for (const loss of [0, 0.05, 0.2]) {
      const { found, falseReports, leftOut, sent } = await measure({ ...size, loss });
      const seconds = [found.first, found.all, found.reported].map((time) => `${time.toFixed(1)} s`);
      const wrong = [`${falseReports}`, `${(100 * leftOut).toFixed(1)} %`];
      rows.push([size.members.toLocaleString('en'), `${100 * loss} %`, ...seconds, ...wrong, sent.toFixed(1)]);
      console.log(rows.at(-1)!.join('  '));
    }
  }
  const slow: string[][] = [];
  for (const [name, health] of [
    ['plain SWIM', false],
    ['with the health of Lifeguard', true],
  ] as const) {
    slow.push([name, (await suspectedBesideSlow(100, 200, health)).toFixed(1)]);
    console.log(slow.at(-1)!.join('  '));
  }
  await putTables(rows, slow);
}

async function putTables(rows: readonly string[][], slow: readonly string[][]): Promise<void> {
  const tables = [
    table(HEAD, rows, 0),
    'One of 100 members hears everything 1.5 to 5 s late:',
    table(['', 'wrong suspicions at a time'], slow),
  ].join('\n\n');
  const between = /(<!-- tables: [^>]*-->)[\s\S]*(<!-- end of the tables -->)/;
  const text = await readFile(DOCUMENT, 'utf8');
  await writeFile(
    DOCUMENT,
    text.replace(between, (_, begin: string, end: string) => `${begin}\n\n${tables}\n\n${end}`),
  );
}

await main();
