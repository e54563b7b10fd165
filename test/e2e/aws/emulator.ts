/**
 * Starts the AWS emulator with IAM enforced, and finds the processes of its functions. It uses TLS, because clients
 * sign differently without it. Its endpoint is a proxy with DynamoDB's rule for transaction conflicts.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, get } from 'node:https';
import { dirname, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { packageRoot } from '../../../lib/base/package-root.js';
import { freePort } from '../../../lib/local/engine/server.js';
import type { ConflictCounts } from '../../support/dynamo-rules/conflicts.js';
import { childrenOf } from '../../support/guardians.js';
import { type PythonPackages, UnavailableError, withoutAws } from '../../support/python.js';
import { until } from '../../support/until.js';
import { type Group, startGroup } from './processes.js';

/** Its Python packages. */
export const EMULATOR: PythonPackages = {
  title: 'the AWS emulator',
  folder: 'ministack',
  requirements: join(packageRoot(), 'test', 'e2e', 'aws', 'requirements.txt'),
  modules: ['ministack', 'hypercorn', 'botocore'],
};

/**
 * The emulator tells its functions to use 127.0.0.1 and its own port, so it leaves that address to the proxy. Each has
 * a loopback address of its own, because it also binds port 443 if it may, and two that race for that can fail to start.
 */
const addressFor = (port: number): string => `127.0.${port >> 8}.${port & 255}`;
const PROXY = join(packageRoot(), 'test', 'e2e', 'aws', 'conflict-proxy-program.ts');

export interface Emulator {
  readonly endpoint: string;
  /** The path of the certificate that clients must trust. */
  readonly ca: string;
  /** An agent that trusts the certificate. */
  readonly agent: Agent;
  readonly pid: number;
  /** Its Python interpreter. */
  readonly python: string;
  /** The current processes of a function, busy or idle. */
  workers(functionName: string): number[];
  conflicts(): Promise<ConflictCounts>;
  stop(): Promise<void>;
}

/**
 * @param folder for its files and logs
 * @param settings more of its environment variables
 * @throws LeftOut if this machine lacks a requirement
 */
export async function startEmulator(
  python: string,
  folder: string,
  settings: NodeJS.ProcessEnv = {},
): Promise<Emulator> {
  demand();
  const port = await freePort('127.0.0.1');
  const tmp = join(folder, 'emulator');
  mkdirSync(tmp, { recursive: true });
  const env: NodeJS.ProcessEnv = {
    ...withoutAws(),
    ...settings,
    PATH: `${nodeOfFunctions(folder)}:${process.env.PATH ?? ''}`,
    GATEWAY_PORT: String(port),
    AUTH: 'true',
    USE_SSL: '1',
    BIND_HOST: addressFor(port),
    MINISTACK_HOST: '127.0.0.1',
    TMPDIR: tmp,
    // It opens no other ports, and does not look for Docker or for an instance's credentials.
    SFTP_ENABLED: '0',
    IOT_MTLS_ENABLED: '0',
    DOCKER_HOST: `unix://${tmp}/none`,
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  // The proxy gets this environment too, which must not include coverage or debugger settings.
  for (const name of ['NODE_OPTIONS', 'NODE_EXTRA_CA_CERTS', 'NODE_V8_COVERAGE', 'LAMBDA_EXECUTOR']) delete env[name];
  const log = join(folder, 'emulator.log');
  const group = startGroup(python, ['-m', 'ministack'], { env, log });
  const endpoint = `https://127.0.0.1:${port}`;
  const ca = join(tmp, 'ministack-tls', 'server.crt');
  const target = `https://${addressFor(port)}:${port}`;
  const started = [group];
  const stop = async () => void (await Promise.all(started.map((one) => one.stop())));
  try {
    await untilHealthy(group, target, () => new Agent({ ca: readFileSync(ca), checkServerIdentity: () => undefined }));
    const args = ['--import', 'tsx', PROXY, endpoint, target, dirname(ca)];
    const proxy = startGroup(process.execPath, args, { cwd: packageRoot(), env, log });
    started.push(proxy);
    const agent = new Agent({ ca: readFileSync(ca), keepAlive: true, maxSockets: 64 });
    await untilHealthy(proxy, endpoint, () => agent);
    const conflicts = () => getJson(`${endpoint}/_conflicts`, agent) as Promise<ConflictCounts>;
    return { endpoint, ca, agent, pid: group.pid, python, workers, conflicts, stop };
  } catch (error) {
    await stop();
    const said = readFileSync(log, 'utf8').trim().split('\n').slice(-15).join('\n');
    throw new Error(`The emulator did not start: ${(error as Error).message}. Its last output:\n${said}`);
  }

  function workers(functionName: string): number[] {
    return childrenOf(group.pid).filter((pid) => isWorker(pid, functionName));
  }

  function isWorker(pid: number, functionName: string): boolean {
    try {
      const environment = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0');
      return environment.includes(`AWS_LAMBDA_FUNCTION_NAME=${functionName}`);
    } catch {
      return false; // it has exited
    }
  }
}

/**
 * Runs functions on this Node binary, at a lower priority than the emulator. Otherwise the cold starts after a tick
 * would slow the emulated table until leaders lose their leases. The wrapper also sets the SDK's variables, because
 * functions inherit little more than `PATH` from the emulator.
 * @returns the folder of the `node` wrapper
 */
function nodeOfFunctions(folder: string): string {
  const bin = join(folder, 'bin');
  mkdirSync(bin);
  const variables = 'AWS_EC2_METADATA_DISABLED=true AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED=true';
  const script = `#!/bin/sh\nexport ${variables}\nexec nice -n 8 '${process.execPath}' "$@"\n`;
  writeFileSync(join(bin, 'node'), script, { mode: 0o755 });
  return bin;
}

/** Checks the emulator's requirements other than Python. */
function demand(): void {
  if (process.platform !== 'linux') {
    throw new UnavailableError(
      'leaders are killed by their processes, which are found in /proc: that is on Linux alone',
    );
  }
  try {
    execFileSync('openssl', ['version'], { stdio: 'ignore' });
  } catch {
    throw new UnavailableError('the AWS emulator needs openssl for its certificate, and there is none on the PATH');
  }
}

/** @param agent may throw until the certificate has been written */
async function untilHealthy({ child }: Group, url: string, agent: () => Agent): Promise<void> {
  await until(`${url} to answer`, () => child.exitCode !== null || getJson(`${url}/_ministack/health`, agent()));
  if (child.exitCode !== null) throw new Error(`it ended with exit code ${child.exitCode}`);
}

async function getJson(url: string, agent: Agent): Promise<unknown> {
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    get(url, { agent }, resolve).on('error', reject),
  );
  const body = await json(response);
  if (response.statusCode !== 200) throw new Error(`${url} answered with ${response.statusCode}`);
  return body;
}
