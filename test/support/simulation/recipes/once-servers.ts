/** The lease API's routes of a `Once` on simulated hosts. Each server has its own clock, memory and link to the table. */
import { sleep } from '../../../../lib/base/clock.js';
import { hedge, hedgePolicy } from '../../../../lib/base/hedge.js';
import { fail, finish, heartbeat, type OnceTable, start } from '../../../../lib/http/api/once.js';
import { asProblem } from '../../../../lib/http/api/problem.js';
import { resolveTimings } from '../../../../lib/lease/timing.js';
import { recipeContext } from '../../../../lib/recipes/context.js';
import { OnceItem } from '../../../../lib/recipes/once/item.js';
import { OPTIONS, type Process, type RecipeSimulation } from './simulation.js';

const ROUTES = { start, heartbeat, finish, fail };

export type Route = keyof typeof ROUTES;
/** A response's body, with its status. */
export type Reply = Record<string, unknown> & { readonly status: number };

/** A client gives up on a response after this time, although the server may still act on the request. */
const CLIENT_TIMEOUT_MS = 3_000;

function tableOf({ effects }: Process): OnceTable {
  const { clock } = effects;
  const { tableName } = OPTIONS;
  return {
    tableName,
    drift: resolveTimings({}).drift,
    at: () => Math.round(clock.now().wall),
    send: (send) => hedge({ ...hedgePolicy(1_500), clock, operation: 'request', retries: true, send }),
    once(name, { key, id, leaseMs }) {
      const context = recipeContext('A Once', { name, key, id, tableName, leaseMs }, ['key', 'id', 'leaseMs'], effects);
      return new OnceItem(context, undefined);
    },
  };
}

export class OnceServers {
  readonly #tables: OnceTable[];

  constructor(
    private readonly sim: RecipeSimulation,
    count: number,
  ) {
    this.#tables = Array.from({ length: count }, () => tableOf(sim.start()));
  }

  /** Lets any of the servers answer a request that has arrived. */
  async serve(route: Route, body: object): Promise<Reply> {
    try {
      return { status: 200, ...(await ROUTES[route](this.sim.random.pick(this.#tables), OPTIONS.name, body as never)) };
    } catch (error) {
      const { status, code, detail, extensions } = asProblem(error);
      return { status, code, detail: status === 500 ? `${(error as Error).stack}` : detail, ...extensions };
    }
  }

  /** Sends a request over the process's faulty network. One without a response has the status 504. */
  post({ send, machine }: Process, route: Route, body: object): Promise<Reply> {
    return new Promise((resolve) => {
      const timedOut = () => resolve({ status: 504 });
      const cancel = machine.clock.after(CLIENT_TIMEOUT_MS, timedOut);
      send('', () => this.serve(route, body))
        .then((reply) => sleep(machine.clock, 1).then(() => resolve(reply)), timedOut)
        .finally(cancel);
    });
  }
}
