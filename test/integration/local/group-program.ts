/** Starts a process group, and prints the pid of a member that is not its leader. */
import { Subprocess } from '../../../lib/local/process/subprocess.js';

const shell = new Subprocess('sh', ['-c', 'sleep 600 & echo $!; wait'], { group: true });
process.stdout.write((await shell.waitFor(/\d+\n/))[0]);
