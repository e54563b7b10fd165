/** All scenarios, and those of the short form. */

import { APP_SCENARIOS } from './app-scenarios.js';
import { CELL_SCENARIOS } from './cell-scenarios.js';
import { CLUSTER_SCENARIOS } from './cluster-scenarios.js';
import { CONTAINER_SCENARIOS } from './container-scenarios.js';
import { ELECTION_SCENARIOS } from './election-scenarios.js';
import { functionScenarios } from './function-scenarios.js';
import { FUNCTION_SET_UPS } from './function-set-ups.js';
import { JOB_SCENARIOS } from './job-scenarios.js';
import { ONCE_SCENARIOS } from './once-scenarios.js';
import { QUEUE_SCENARIOS } from './queue-scenarios.js';
import type { Scenario } from './scenario.js';
import { SERVER_JOB_SCENARIOS } from './server-job-scenarios.js';
import { SERVER_SCENARIOS } from './server-scenarios.js';
import { SETTING_SCENARIOS } from './setting-scenarios.js';

export const SCENARIOS: readonly Scenario[] = [
  ...FUNCTION_SET_UPS.flatMap(functionScenarios),
  ...ELECTION_SCENARIOS,
  ...QUEUE_SCENARIOS,
  ...SERVER_SCENARIOS,
  ...APP_SCENARIOS,
  ...JOB_SCENARIOS,
  ...SERVER_JOB_SCENARIOS,
  ...SETTING_SCENARIOS,
  ...CONTAINER_SCENARIOS,
  ...ONCE_SCENARIOS,
  ...CLUSTER_SCENARIOS,
  ...CELL_SCENARIOS,
];

export const nameOf = ({ setUp, title }: Scenario): string => `${setUp.name}: ${title}`;

export const SHORT_FORM = new RegExp(
  [
    '^(always|scheduled|defaults|job): healthy$',
    '^(scheduled|defaults|SAM|job): the work throws$',
    '^(scheduled|job): the trigger stops$',
    '^container job: the container exits with an error$',
    '^job on servers: (healthy|one run fails)$',
    '^app: ',
  ].join('|'),
);
