/** The OpenAPI document of either host: the function answers less than the agent, and carries less. */
import { CLUSTER_ROUTES } from './agent/cluster-routes.js';
import { NAMED_OF_CLUSTERS } from './agent/cluster-schemas.js';
import { documentOf } from './api/openapi.js';
import { ROUTES } from './api/routes.js';
import { NAMED } from './api/schemas.js';

/**
 * The OpenAPI 3.1 document of the lease API, as `docs/openapi.json` holds it: for generators of clients.
 *
 * @param options.agent whether it tells of what only an agent has, too
 * @example
 * const document = openApiDocument({ agent: true });
 */
export function openApiDocument({ agent }: { agent: boolean }): Record<string, unknown> {
  if (!agent) return documentOf({ routes: ROUTES, named: NAMED, agent });
  return documentOf({ routes: { ...ROUTES, ...CLUSTER_ROUTES }, named: { ...NAMED, ...NAMED_OF_CLUSTERS }, agent });
}
