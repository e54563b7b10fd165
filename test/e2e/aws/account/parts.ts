/** The parts of the run for an account. */
import { ACCESS } from './access.js';
import { ECS } from './ecs.js';
import { ELECTION } from './election.js';
import { JOB } from './job.js';
import type { Part } from './part.js';

export const PARTS: readonly Part[] = [ELECTION, ACCESS, JOB, ECS];
