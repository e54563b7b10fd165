import type { Cloud } from './cloud.js';

const HOLDS_DATA = /::(Table|GlobalTable|Queue|EventBus|LogGroup)$/;

/** The logical and physical ids of a stack's resources that an update must not replace. */
export async function keptResourcesOf(cloud: Cloud, stackName: string): Promise<string[]> {
  const kept = (await cloud.resourcesOf(stackName)).filter(({ ResourceType = '' }) => HOLDS_DATA.test(ResourceType));
  if (kept.length === 0) throw new Error(`The stack ${stackName} has no table, queue, bus or log group.`);
  return kept.map(({ LogicalResourceId, PhysicalResourceId }) => `${LogicalResourceId} ${PhysicalResourceId}`).sort();
}
