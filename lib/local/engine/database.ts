/** The local DynamoDB of `tenure dev` and `tenure serve --file`. It ignores the endpoint and credentials of the environment. */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { engineClient } from './client.js';
import { inspectDataFile } from './data-file.js';
import { launchEngine, NoEngine, type StartableName } from './engine.js';
import { lockPath } from './path-lock.js';
import { isFree } from './server.js';

export interface DatabaseOptions {
  /** Default: the engine that wrote `file`, else dynoxide if it is installed, else DynamoDB Local. */
  readonly engine?: StartableName;
  /** Default: a free port. */
  readonly port?: number;
  /** Where to keep the data. Default: in memory. */
  readonly file?: string;
  /** Reports progress, such as a download. */
  readonly note: (line: string) => void;
}

export interface Database {
  readonly engine: StartableName;
  /** The engine's name and version. */
  readonly title: string;
  readonly endpoint: string;
  /** The engine's process. */
  readonly pid: number;
  readonly client: DynamoDBClient;
  /** Resolves with a description when the engine has exited. */
  untilExit(): Promise<string>;
  stop(): Promise<void>;
}

const INSTALL_ADVICE: Record<StartableName, string> = {
  dynoxide:
    'dynoxide is an optional dependency on Linux and macOS (x64, arm64) and Windows (x64): run `npm install --include=optional`.',
  'dynamodb-local': 'For DynamoDB Local, put Java 17+ and Maven on the PATH and run this command again.',
};
const EXTERNAL_ENGINE_ADVICE =
  'Or start any DynamoDB yourself, such as `docker run -p 127.0.0.1:8000:8000 amazon/dynamodb-local`, run ' +
  '`tenure table create --endpoint http://127.0.0.1:8000` (also with --tasks and --cells), and pass the same --endpoint to other commands.';

/** @throws Error with a complete message for the user */
export async function startDatabase({ engine: wanted, port, file, note }: DatabaseOptions): Promise<Database> {
  if (port !== undefined && !(await isFree(port, '127.0.0.1'))) {
    throw new Error(
      `Port ${port} of 127.0.0.1 is in use or not permitted. Stop the program that uses it, or choose another with --port.`,
    );
  }
  const { path, engine = wanted, unlock } = file === undefined ? NO_FILE : await lockDataFile(file, wanted);
  try {
    const server = await launchEngine({ engine, prefer: 'dynoxide', port, file: path, onProgress: note });
    const { name, title, endpoint, pid, untilExit } = server;
    if (engine === undefined && name !== 'dynoxide') note(`dynoxide is not installed, so ${title} is used.`);
    const credentials = { accessKeyId: 'local', secretAccessKey: 'local' };
    const client = engineClient(endpoint, { region: 'us-east-1', credentials });
    const stop = async () => {
      client.destroy();
      await server.stop();
      unlock();
    };
    return { engine: name, title, endpoint, pid, client, untilExit, stop };
  } catch (error) {
    unlock();
    if (!(error instanceof NoEngine)) throw error;
    const advice =
      engine === undefined ? [...Object.values(INSTALL_ADVICE), EXTERNAL_ENGINE_ADVICE] : [INSTALL_ADVICE[engine]];
    throw new Error([`Cannot start a local DynamoDB: ${error.missing.join('; ')}.`, ...advice].join(' '));
  }
}

interface LockedDataFile {
  readonly path?: string;
  readonly engine?: StartableName;
  readonly unlock: () => void;
}

const NO_FILE: LockedDataFile = { unlock: () => {} };

async function lockDataFile(file: string, wanted: StartableName | undefined): Promise<LockedDataFile> {
  const refusal = (reason: string, advice: string) => new Error(`Cannot keep data in ${file}: ${reason}. ${advice}`);
  const { path, engine } = await inspectDataFile(file).catch((error: Error) => {
    throw refusal(error.message, 'Name a new file in a writable folder, or one that --file has created.');
  });
  if (wanted !== undefined && engine !== undefined && wanted !== engine) {
    throw refusal(`only ${engine} can open it, not ${wanted}`, 'Leave out --engine, or name a new file.');
  }
  const unlock = await lockPath(path);
  if (unlock !== undefined) return { path, engine, unlock };
  throw refusal('another `tenure dev` or `tenure serve` is using it', 'Stop that process, or name another file.');
}
