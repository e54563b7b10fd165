/** Mutants of a job whose work is a container. */
import { at, type Mutant } from './mutant.js';

const openTry = at('lib/serverless/jobs/container/open-try.ts');

export const CONTAINER_MUTANTS: readonly Mutant[] = [
  {
    number: 1001,
    name: 'a task is launched without a client token',
    breaks: 'has two tasks',
    patches: [at('lib/serverless/jobs/container/ecs-containers.ts')('clientToken: token,', '')],
    by: { scenario: 'a container job is killed at each request' },
  },
  {
    number: 1002,
    name: 'a refused launch ends the try while an earlier request can still arrive',
    breaks: 'ran beside',
    patches: [openTry('if (!isSettled) throw', 'if (false) throw')],
    by: { scenario: 'a container job is paused at each request, while no instance fits at first' },
  },
  {
    number: 1745,
    name: 'a launch gets a new client token while an earlier request can still arrive',
    breaks: 'has two tasks',
    patches: [openTry('const fresh = earlier === undefined && ', 'const fresh = ')],
    by: { scenario: 'a container job is paused at each request, while capacity comes and goes' },
  },
  {
    number: 1003,
    name: 'a task that is still stopping counts as stopped',
    breaks: 'ran beside',
    patches: [openTry("task.lastStatus === 'STOPPED'", "task.lastStatus !== 'RUNNING'")],
    by: { scenario: 'a container job is killed at each request, while its tasks time out' },
  },
];
