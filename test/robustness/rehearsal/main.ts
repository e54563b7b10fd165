/**
 * `npm run rehearse`: runs the gateways as they ship.
 *
 * They run on the real clock and with the default lease.
 *
 * The packed package writes the image, and the synthesised template gives the tasks their command, health checks, role,
 * CPU and memory. A gateway is paused once it has used its share of the CPU. The table is dynoxide behind DynamoDB's
 * rules, with a ring of 4,096 slots.
 *
 * Stock clients connect through a load balancer. They fill the cell to its quota, list it, load large values, keep
 * watches while each gateway is replaced, and write until the ring has wrapped. Meanwhile a bystander holds a lock of
 * 10 s, renews it each second, and writes to it ten times a second. A run fails if:
 *
 * - A gateway loses its lease, logs an unexpected line, exits, fails a health check, exceeds its memory, or sends a
 *   request that its role does not allow.
 * - The bystander is disconnected or refused, loses its lock, or waits for 10 s. While its own gateway stops, it may
 *   reconnect.
 * - Another client fails, or no snapshot passes its check.
 *
 * Unlike on Fargate, the processor and the system libraries are the host's, DynamoDB is reached without TLS, the CPU
 * quota is enforced a few milliseconds late, and a target drains for at most 5 s.
 *
 * In another run, stock clients know only the gateways' name, and hold locks of 15 s and of 30 s while gateways are
 * replaced, lose the table and crash. A resolver shows each change 60 s late. It is repeated with the name of a load
 * balancer. The run fails if a lock is lost that the manual says is kept.
 *
 * The model's load balancer is a proxy that drops a dead target after the longest time that its check allows. AWS may
 * take longer, or notice a failure sooner.
 */
import '../../support/no-aws.js';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { programBeside } from '../../../lib/base/thread.js';
import { BadArguments } from '../../../lib/local/process/arguments.js';
import { describeExit, Subprocess } from '../../../lib/local/process/subprocess.js';
import type { ProtocolName } from '../../../lib/names/protocols.js';
import { run } from '../../e2e/package/checks.js';
import { nodeRelease } from '../../e2e/package/nodes.js';
import { sleep } from '../../support/until.js';
import { ensureProgram } from '../cells/registry/install.js';
import { HOST, holdersOf, LABEL, NAMESPACE } from './cloud-map/holders.js';
import { buildImage, permitAs } from './fargate/dockerfile.js';
import { HUB, ISOLATED } from './fargate/namespaces.js';
import { deploymentOf } from './fargate/template.js';
import { type Options, parseOptions, USAGE } from './options.js';
import { packedPackage, writeContext } from './package.js';
import type { Plan } from './plan.js';
import { plant } from './plants.js';

/** The short form must survive a frozen process, so it waits for no lease. */
const SHORT_PROPS = { gateways: 1, leaseMs: 30_000 };
const CLOUD_MAP_PROPS = { loadBalancer: false, cloudMap: { name: LABEL, namespace: NAMESPACE } };

/** These forms mostly wait, so their protocols run at the same time. */
const runsSideBySide = ({ isShort, isCloudMap, isPartial }: Options) => isShort || isCloudMap || isPartial;

/** Starting the gateways and clients of one protocol keeps two cores busy, which would stall the others' tables. */
const STAGGER_MS = 45_000;

async function main(options: Options, folder: string): Promise<boolean> {
  const { code, err } = await run('unshare', [...ISOLATED, 'true'], folder);
  if (code !== 0) {
    const advice = 'On Ubuntu, allow them with: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0';
    throw new BadArguments(
      `The rehearsal needs Linux with user namespaces, but \`unshare\` ended with ${code}. ${err}${advice}`,
    );
  }
  console.log(`To repeat the data and the latencies: --seed ${options.seed}`);
  const built = options.package ?? (await packedPackage(folder));
  const context = join(folder, 'context');
  await writeContext(built, context, options.umask);
  if (options.plant) plant(options.plant, context);
  const plans: Plan[] = [];
  for (const protocol of options.protocols) plans.push(await planOf(protocol, options, built, context, folder));

  const problems: string[] = [];
  const rehearseOne = async (plan: Plan) => problems.push(...(await rehearse(plan, folder, runsSideBySide(options))));
  const staggerMs = options.isShort ? 0 : STAGGER_MS;
  if (runsSideBySide(options))
    await Promise.all(plans.map((plan, n) => sleep(n * staggerMs).then(() => rehearseOne(plan))));
  else for (const plan of plans) await rehearseOne(plan);
  console.log(
    problems.length === 0 ? '\nThe rehearsal passed.' : `\nThe rehearsal failed:\n- ${problems.join('\n- ')}`,
  );
  if (options.expected === undefined) return problems.length === 0;
  const isFound = problems.some((problem) => problem.includes(options.expected!));
  console.log(`It had to fail with "${options.expected}", and ${isFound ? 'did' : 'did not'}.`);
  return isFound;
}

async function planOf(
  protocol: ProtocolName,
  options: Options,
  built: string,
  context: string,
  folder: string,
): Promise<Plan> {
  const { isShort, isCloudMap, hasRealServers, props } = options;
  const usesCloudMap = isCloudMap && !hasRealServers && !('loadBalancer' in props && props.loadBalancer);
  const all = { ...(isShort && SHORT_PROPS), ...(usesCloudMap && CLOUD_MAP_PROPS), ...props };
  const deployment = await deploymentOf(built, protocol, all, isCloudMap ? HOST : HUB);
  if (!isCloudMap && deployment.targetGroups.length === 0)
    throw new BadArguments('A cell without a load balancer needs --cloud-map.');
  const image = buildImage(context, join(folder, protocol));
  permitAs(deployment.user ?? image.user, image);
  const { file: node } = await nodeRelease(image.nodeVersion, console.log);
  const holders = isCloudMap ? await holdersOf(protocol) : undefined;
  const realServer = hasRealServers ? await ensureProgram('consul') : undefined;
  return { ...options, protocol, image, node, deployment, holders, realServer };
}

/** Returns the problems. One that runs beside others prints its figures at its end. */
async function rehearse(plan: Plan, folder: string, isBeside: boolean): Promise<string[]> {
  const { protocol, deployment, image } = plan;
  const file = join(folder, `${protocol}.json`);
  writeFileSync(file, JSON.stringify(plan));
  const title = `\n${protocol}: ${deployment.count} × ${deployment.cpus} CPU and ${deployment.memoryMiB} MiB, on Node ${image.nodeVersion}`;
  const program = [
    process.execPath,
    '--import',
    import.meta.resolve('tsx'),
    programBeside(import.meta.url, 'rehearsal-program'),
    file,
  ];
  let problems: string[] | undefined;
  const onMessage = (found: string[]) => {
    problems = found;
  };
  const rehearsal = new Subprocess('unshare', [...ISOLATED, ...program], { group: true, onMessage });
  if (!isBeside) {
    console.log(title);
    for (const stream of [rehearsal.child.stdout!, rehearsal.child.stderr!])
      stream.on('data', (text) => process.stdout.write(text));
  }
  const exit = await rehearsal.closed;
  if (isBeside) console.log(`${title}\n${rehearsal.output.trimEnd()}`);
  return (problems ?? [`the rehearsal itself broke off (${describeExit(exit)})`]).map((one) => `${protocol}, ${one}`);
}

try {
  const options = parseOptions(process.argv.slice(2));
  if (options === undefined) console.log(USAGE);
  else {
    const folder = mkdtempSync(join(tmpdir(), 'tenure-rehearsal-'));
    process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
    process.exitCode = (await main(options, folder)) ? 0 : 1;
  }
} catch (error) {
  if (!(error instanceof BadArguments)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}
