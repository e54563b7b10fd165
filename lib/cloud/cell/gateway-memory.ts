/** How a gateway's process is kept within its memory and its share of a CPU. */

export const DEFAULT_MEMORY_MIB = 1_024;

/**
 * On a quarter of a CPU, the garbage collections and snapshots of a full cell can come near the default lease. Fargate allows
 * half a CPU only from 1 024 MiB. A token, which may stand for less, is a negative number.
 */
export const defaultCpu = (memoryMiB: number): number => (memoryMiB >= 1_024 ? 512 : 256);

/**
 * A container cannot see the limit of its Fargate task, so V8 would size its heaps for the host and collect too late.
 * The flags apply to each thread: the serving thread and the snapshot thread each hold a copy of the state.
 *
 * All threads draw on the task's CPU quota. V8's four threads for compiling and collecting would leave the serving thread
 * a fifth of it.
 */
export function nodeEnvironment(memoryMiB: number): Record<string, string> {
  return { NODE_OPTIONS: `--max-old-space-size=${Math.floor(memoryMiB / 2)} --max-semi-space-size=8 --v8-pool-size=1` };
}
