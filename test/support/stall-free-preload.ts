/** Runs a child process on the stall-free clock, through `stallFreeEnv()`. */
import { startStallFreeClock } from './stall-free-clock.js';

// Its own children run in real time.
process.env.NODE_OPTIONS = process.env.NODE_OPTIONS?.replace(`--import=${import.meta.url}`, '') ?? '';

const query = new URL(import.meta.url).searchParams;
startStallFreeClock(query.getAll('engine'), Number(query.get('lagMs')));
