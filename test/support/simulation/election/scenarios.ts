/**
 * Directed scenarios, for bugs that random schedules hit once in a hundred thousand seeds or never. Each injects one
 * fault at one moment, and returns the violations.
 */
import type { Scenario } from './directed.js';
import { BACKUP } from './scenarios-backup.js';
import { CAMPAIGNING } from './scenarios-campaigning.js';
import { CHALLENGES } from './scenarios-challenges.js';
import { GUARDIAN } from './scenarios-guardian.js';
import { LEADING } from './scenarios-leading.js';
import { PARTIAL } from './scenarios-partial.js';
import { SLOW } from './scenarios-slow.js';
import { TIMERS } from './scenarios-timers.js';
import { WAKING } from './scenarios-wake.js';

export { CALM } from './directed.js';

export const SCENARIOS: Readonly<Record<string, Scenario>> = Object.fromEntries([
  ...CAMPAIGNING,
  ...LEADING,
  ...CHALLENGES,
  ...TIMERS,
  ...GUARDIAN,
  ...BACKUP,
  ...WAKING,
  ...SLOW,
  ...PARTIAL,
]);
