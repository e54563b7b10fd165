/** Runs a child process on the stall-free clock, through `stallFreeEnv()`. */
import { startStallFreeClock } from './stall-free-clock.js';

const query = new URL(import.meta.url).searchParams;
startStallFreeClock(query.getAll('engine'), Number(query.get('lagMs')));
