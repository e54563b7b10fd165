/** Decides which election's variables a container gets, if several elections are connected to its task. */
import type { ContainerDefinition, TaskDefinition } from 'aws-cdk-lib/aws-ecs';
import { Annotations } from 'aws-cdk-lib/core';
import { processWide } from '../../base/process-wide.js';
import { ENVIRONMENT } from '../../names/environment.js';

const ELECTIONS = processWide('task-elections', () => new WeakMap<TaskDefinition, string[]>());
/** Each container's choice, which is read before any election has set its variables. */
const CHOICES = processWide('container-elections', () => new WeakMap<ContainerDefinition, string | undefined>());

/** Records the connection. Returns a check, for the time of synthesis, of whether a container gets its variables. */
export function connectElection(task: TaskDefinition, election: string): (container: ContainerDefinition) => boolean {
  ELECTIONS.set(task, [...(ELECTIONS.get(task) ?? []), election]);
  return (container) => {
    if (!CHOICES.has(container)) CHOICES.set(container, choiceOf(container, ELECTIONS.get(task)!));
    return (CHOICES.get(container) ?? election) === election;
  };
}

/** Undefined if it has no choice or has made none. It then gets all variables, and later ones replace earlier ones. */
function choiceOf(container: ContainerDefinition, connected: readonly string[]): string | undefined {
  const elections = [...new Set(connected)];
  if (elections.length === 1) return undefined;
  const named = electionNamedBy(container);
  if (named !== undefined && elections.includes(named)) return named;
  Annotations.of(container).addInfoV2(
    'tenure:several-elections',
    `The elections ${elections.join(', ')} are connected to this container's task, and it gets the variables of ` +
      `${connected.at(-1)}. To choose, set ${ENVIRONMENT.election} in its \`environment\` to one of them. For a ` +
      'process that campaigns in several, pass what `connect()` returns under variable names of your own.',
  );
  return undefined;
}

function electionNamedBy(container: ContainerDefinition): string | undefined {
  const { environment } = container.renderContainerDefinition();
  if (!Array.isArray(environment)) return undefined;
  return environment.flatMap((one) => ('name' in one && one.name === ENVIRONMENT.election ? one.value : []))[0];
}
