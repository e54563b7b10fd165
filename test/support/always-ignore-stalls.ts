/** Runs before each file of the contract tier, whose requests must not time out because an engine is slow. */
import { ignoreStalls } from './ignore-stalls.js';

ignoreStalls();
