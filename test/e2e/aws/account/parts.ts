/** The parts of the run for an account. */
import { ELECTION } from './election.js';
import type { Part } from './part.js';

export const PARTS: readonly Part[] = [ELECTION];
