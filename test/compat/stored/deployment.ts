/** One build on the tables of one release, through public entries only. */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import type * as Core from 'tenure';
import type * as Clusters from 'tenure/cluster';
import type * as Recipes from 'tenure/recipes';
import type * as Pools from 'tenure/workforce';
import { type Build, load } from '../builds.js';

/** The lease of everything in a dump. A test waits this long for each holder that has died. */
export const LEASE_MS = 8_000;
export const CHECKPOINT = { shard: 'é', offset: 7 };
export const VALUE = { address: '192.0.2.7:8080', weight: 1.5, list: [1, 'two', null, true], text: { de: 'Grüße 🙂' } };

/** The period in which each periodic job of a dump ran. */
export const PERIOD = { periodMs: 86_400_000, at: new Date('2026-01-01T00:00:00Z') };

/** The schedule of the cron job. */
export const CRON = { cron: '0 9 * * *', timeZone: 'Europe/Berlin' };

/** The keys of a free lock and of the held ones. */
export const KEYS = { free: 'user:42', taken: 'a#b %/Grüße 🙂' };

export type Deployment = Awaited<ReturnType<typeof deploymentOf>>;

/** The endpoint and the credentials come from the environment. */
export async function deploymentOf(build: Build, release: string) {
  const core: typeof Core = await load(build, 'tenure');
  const clusters: typeof Clusters = await load(build, 'tenure/cluster');
  const pools: typeof Pools = await load(build, 'tenure/workforce');
  const recipes: typeof Recipes = await load(build, 'tenure/recipes');
  const tables = {
    leases: `${release}-leases`,
    tasks: `${release}-tasks`,
    cells: `${release}-cells`,
    own: `${release}-own`,
  };
  const client = new DynamoDBClient({});
  const place = { tableName: tables.leases, client };
  const leased = { ...place, leaseMs: LEASE_MS };
  return {
    build,
    core,
    clusters,
    pools,
    recipes,
    tables,
    client,
    documents: DynamoDBDocumentClient.from(new DynamoDBClient({})),
    place,
    leased,
    election: (name: string, options?: Partial<Core.ElectionOptions>) =>
      new core.Election({ ...leased, name, ...options }),
    cluster: () => new clusters.Cluster({ ...leased, name: 'shop' }),
    pool: (cluster: Clusters.Cluster, name: string, lanes?: number) =>
      new pools.Workforce({ cluster, name, tableName: tables.tasks, lanes }),
  };
}
