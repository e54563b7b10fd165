/**
 * Directed scenarios, for bugs that random schedules hit once in a hundred thousand seeds or never. Each injects one
 * fault at one moment, and returns the violations.
 */
import type { Scenario } from './directed-world.js';
import { CHALLENGES } from './scenarios-challenges.js';
import { GUARDIAN } from './scenarios-guardian.js';
import { HOLDING } from './scenarios-holding.js';
import { NOTICES } from './scenarios-notices.js';
import { STANDING } from './scenarios-standing.js';
import { WAKING } from './scenarios-waking.js';

export { CALM } from './directed-world.js';

export const SCENARIOS: Readonly<Record<string, Scenario>> = Object.fromEntries([
  ...STANDING,
  ...HOLDING,
  ...CHALLENGES,
  ...NOTICES,
  ...GUARDIAN,
  ...WAKING,
]);
