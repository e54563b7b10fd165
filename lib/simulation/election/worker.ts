/** The entry point of a simulation thread. */
import { parentPort, workerData } from 'node:worker_threads';
import { prepareThread, runSeeds, type SeedRange } from './seeds.js';

prepareThread();
void runSeeds(workerData as SeedRange, (progress) => parentPort!.postMessage(progress));
