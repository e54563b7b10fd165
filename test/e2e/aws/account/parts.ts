/** The parts of the run for an account. */
import { ECS } from './ecs.js';
import { ELECTION } from './election.js';
import { JOB } from './job.js';
import type { Part } from './part.js';

export const PARTS: readonly Part[] = [ELECTION, JOB, ECS];
