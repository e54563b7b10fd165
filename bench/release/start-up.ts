/** The CPU time of a new process that imports the library, or runs the command. */
import { execFileSync } from 'node:child_process';
import type { Build } from '../../test/compat/builds.js';
import { cpuMsToImport } from '../imports.js';

export async function importRatio({ root }: Build): Promise<number> {
  return cpuMsToImport('tenure', root) / cpuMsToImport('@aws-sdk/client-dynamodb', root);
}

const PRINT_CPU_TIME =
  "data:text/javascript,process.on('exit', () => console.log((process.cpuUsage().user + process.cpuUsage().system) / 1000))";

export async function commandCpuMs({ cli }: Build): Promise<number> {
  const output = execFileSync(process.execPath, ['--import', PRINT_CPU_TIME, cli, '--version'], { encoding: 'utf8' });
  return Number(output.trim().split('\n').at(-1));
}
