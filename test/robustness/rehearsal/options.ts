/** The command line of `npm run rehearse`. */
import { randomInt } from 'node:crypto';
import { resolve } from 'node:path';
import {
  BadArguments,
  invalidArgument,
  oneOf,
  parseArguments,
  parseInteger,
} from '../../../lib/local/process/arguments.js';
import { PROTOCOLS, type ProtocolName } from '../../../lib/names/protocols.js';
import { PLANTS, type PlantName } from './plants.js';

const ALL = Object.keys(PROTOCOLS) as ProtocolName[];

export const USAGE = `Runs the gateways as they ship: the image, on the synthesised task, under DynamoDB's rules.

npm run rehearse -- [OPTION ...]

  --protocol NAME    only ${ALL.join(' or ')}
  --short            only start each protocol, and take a snapshot that its thread checks
  --light            a state of 3 MB and 100 small writes a second, instead of a full cell and heavy clients
  --partial          the table fails 10, 50 and 90 % of the requests, of one gateway and of all
  --cloud-map        stock clients find the gateways by a name whose addresses change; with
                     --props '{"loadBalancer":true}', by that of a load balancer
  --real-servers     the same clients and crashes on real Consul servers, behind the load balancer
  --seed N           the seed of the data and of the table's latencies
  --write-units N    a provisioned table with this many write units a second (default: a new table, on demand)
  --props JSON       further properties of the Cell construct, such as '{"cpu":512}'
  --package FOLDER   a built package that has its dependencies (default: pack the working tree)
  --umask OCTAL      the umask with which the image is written (default: 077)
  --keep-going       go on after the first problem, until a task fails
  --plant NAME       plant a bug in the image, which must fail the run: ${Object.keys(PLANTS).join(', ')}
  --expect TEXT      succeed only if the run fails with a problem that contains this text`;

export type Options = NonNullable<ReturnType<typeof parseOptions>>;

/** Returns undefined for `--help`. @throws BadArguments */
export function parseOptions(argv: readonly string[]) {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean', default: false }] as const;
  const texts = { protocol: text, seed: text, 'write-units': text, props: text, package: text, umask: text };
  const flags = {
    short: flag,
    light: flag,
    partial: flag,
    'cloud-map': flag,
    'real-servers': flag,
    'keep-going': flag,
    help: flag,
  };
  const given = parseArguments(argv, { ...texts, plant: text, expect: text, ...flags }, 'npm run rehearse');
  if (given.help) return undefined;
  if ([given.short, given.light, given.partial, given['cloud-map'], given['real-servers']].filter(Boolean).length > 1)
    throw new BadArguments(
      '--short, --light, --partial, --cloud-map and --real-servers exclude each other: choose one.',
    );
  const { seed = process.env.TENURE_SEED ?? `${randomInt(2 ** 31)}`, umask = '077', 'write-units': units } = given;
  if (!/^[0-7]{3}$/.test(umask)) throw invalidArgument('--umask', umask, 'three octal digits');
  const plant = oneOf('--plant', given.plant, Object.keys(PLANTS) as PlantName[]);
  const protocol = oneOf('--protocol', given.protocol, ALL) ?? (plant && PLANTS[plant].protocol);
  const hasRealServers = given['real-servers'];
  if (hasRealServers && protocol !== 'registry') throw new BadArguments('--real-servers needs --protocol registry.');
  return {
    protocols: protocol === undefined ? ALL : [protocol],
    isShort: given.short,
    isLight: given.light,
    isPartial: given.partial,
    isCloudMap: given['cloud-map'] || hasRealServers,
    hasRealServers,
    seed: parseInteger('--seed', seed, 0, 2 ** 32 - 1),
    writeUnits: units === undefined ? undefined : parseInteger('--write-units', units, 1, 40_000),
    props: parseProps(given.props ?? '{}'),
    package: given.package && resolve(given.package),
    umask,
    keepsGoing: given['keep-going'],
    plant,
    expected: given.expect,
  };
}

function parseProps(text: string): object {
  try {
    if (text.trim().startsWith('{')) return JSON.parse(text);
  } catch {}
  throw invalidArgument('--props', text, 'a JSON object');
}
