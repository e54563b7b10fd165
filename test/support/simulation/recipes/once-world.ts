/**
 * One random run of a `Once`: two to five processes call it for one key, under kills, pauses, outages, and lost, late
 * and duplicated requests. Afterwards an operator settles the key, and a last caller must get its answer.
 *
 * With `overHttp`, most callers or all are clients of the lease API's routes, on two servers. Their requests suffer the same
 * faults, and a copy of each arrives again at the end.
 */
import { sleep } from '../../../../lib/base/clock.js';
import { isTenureError } from '../../../../lib/base/errors.js';
import { toItem } from '../../../../lib/dynamo/item.js';
import { Once, type OnceLease } from '../../../../lib/recipes/index.js';
import { faultsOf } from '../tasks/cluster/faults.js';
import { LEASE_MS } from '../tasks/cluster/table.js';
import { OnceHttpCall } from './once-client.js';
import { OnceServers } from './once-servers.js';
import { OPTIONS, type Process, RecipeSimulation } from './simulation.js';

/** What the callers say about a repeat. In `mixed`, some calls are recoveries whose look-up fails. */
const MODES = ['never', 'harmless errors', 'mixed', 'transaction', 'repeatable'] as const;
const FAULTS = ['request lost', 'reply lost', 'late landing', 'duplicate', 'error 500', 'slow'] as const;
const EXPECTED_CODES = ['OutcomeUnknown', 'InputMismatch', 'RequestFailed'];
const KEY = 'order-17';
const ACCOUNT = { pk: { S: 'account' }, sk: { S: 'x' } };
const DEBIT = {
  Key: ACCOUNT,
  UpdateExpression: 'SET #n = #n + :one',
  ExpressionAttributeNames: { '#n': 'n' },
  ExpressionAttributeValues: { ':one': { N: '1' } },
};

interface Call {
  readonly process: Process;
  runs: number;
  http?: OnceHttpCall;
  /** `result`, or the code or message of its error. */
  end?: string;
}

interface Receipt {
  readonly call: number;
  readonly input: number;
}

export class OnceWorld {
  readonly mode: (typeof MODES)[number];
  readonly calls: Call[] = [];
  readonly violations: string[] = [];
  readonly #sim: RecipeSimulation;
  /** A run without faults, in which exactly one call must work. */
  readonly #isCalm: boolean;
  readonly #finished = new Set<number>();
  readonly #results = new Set<string>();
  readonly #servers: OnceServers | undefined;
  readonly #httpShare: number;
  #isStormy: boolean;
  /** Whether a try has ended in a way that may leave the outcome unknown. */
  #hasDoubt = false;
  #effects = 0;
  #lastStarted: number | undefined;

  constructor(seed: number, { overHttp = false } = {}) {
    this.mode = MODES[seed % MODES.length]!;
    this.#isCalm = seed % 23 === 0;
    this.#isStormy = !this.#isCalm;
    const rate = this.#isCalm ? 0 : [0, 0.01, 0.03, 0.08][Math.floor(seed / MODES.length) % 4]!;
    this.#sim = new RecipeSimulation(seed, Object.fromEntries(FAULTS.map((fault) => [fault, rate])));
    this.#servers = overHttp ? new OnceServers(this.#sim, 2) : undefined;
    this.#httpShare = seed % 3 === 0 ? 0.6 : 1;
    this.#sim.table.items.set('account x', { ...ACCOUNT, n: { N: '0' } });
    this.#sim.table.changed = (_, { state, expiresAt }) => {
      if (state?.S === 'started' && expiresAt !== undefined) this.violations.push('an unknown outcome can expire');
    };
  }

  async run(): Promise<this> {
    const sim = this.#sim;
    const { random } = sim;
    for (let processes = random.pick([2, 3, 4, 5]); processes > 0; processes -= 1) {
      const process = sim.start();
      for (let calls = random.pick([1, 2, 3]); calls > 0; calls -= 1) {
        const afterMs = random.between(0, random.pick([0, 30, 300, 1.2 * LEASE_MS]));
        process.machine.clock.after(afterMs, () => this.#call(process));
      }
      if (this.#isStormy && random.withProbability(0.3))
        sim.world.after(random.between(0, 100), () => this.#harm(process));
    }
    if (this.#isStormy && random.withProbability(0.3))
      sim.world.after(random.between(0, 500), () => faultsOf(sim, random).outage());
    await sim.pass(6 * LEASE_MS);
    this.#isStormy = false;
    sim.cease();
    await this.#untilSettled();
    await sim.pass(4 * LEASE_MS); // requests that are still in the network land
    await this.#sendLateCopies();
    await this.#lastCall();
    this.#checkTotals();
    return this;
  }

  get #debits(): number {
    return Number(this.#sim.table.items.get('account x')!.n!.N);
  }

  #once({ effects }: Process): Once {
    return new Once({ ...OPTIONS, key: KEY, onError: () => {} }, effects);
  }

  #harm(process: Process): void {
    const { random } = this.#sim;
    const harm = random.pick(['kill', 'freeze', 'cutOff'] as const);
    this.#hasDoubt ||= harm === 'kill';
    if (harm === 'kill') process.machine.alive = false;
    else faultsOf(this.#sim, random)[harm](process);
  }

  #risks(probability: number): boolean {
    return this.#isStormy && this.#sim.random.withProbability(probability);
  }

  #call(process: Process): Call {
    const { random } = this.#sim;
    const call: Call = { process, runs: 0 };
    const receipt = { call: this.calls.push(call), input: this.#risks(0.05) ? 31 : 30 };
    const isRecovery = this.mode === 'mixed' && this.#risks(0.3);
    const hasHarmless = this.mode === 'harmless errors' || (this.mode === 'mixed' && !isRecovery);
    const safeToRepeat = hasHarmless ? (error) => error.message === 'refused' : this.mode !== 'never';
    const stop = new AbortController();
    if (this.#risks(0.2))
      process.machine.clock.after(random.between(0, random.pick([30, 100, 3_000])), () =>
        stop.abort(new Error('gave up')),
      );
    const work = (lease: OnceLease) => {
      call.runs += 1;
      if (call.runs > 1) this.violations.push('a call ran its work twice');
      this.#lastStarted = receipt.call;
      return isRecovery ? Promise.reject(new Error('the look-up failed')) : this.#work(process, lease, receipt);
    };
    if (this.#servers && random.withProbability(this.#httpShare))
      call.http = new OnceHttpCall(this.#servers, process, KEY);
    (call.http ?? this.#once(process)).run(work, { input: receipt.input, safeToRepeat, signal: stop.signal }).then(
      (result) => {
        call.end = 'result';
        this.#checkResult(result as Receipt, receipt.input);
      },
      (error) => {
        call.end = error.code ?? error.message;
        const isExpected = isTenureError(error) ? EXPECTED_CODES.includes(error.code) : !(error instanceof TypeError);
        if (this.#isCalm || !isExpected) this.violations.push(`a call failed: ${error.stack}`);
      },
    );
    return call;
  }

  async #work(process: Process, lease: OnceLease, receipt: Receipt): Promise<unknown> {
    const { random, table } = this.#sim;
    const stepMs = random.pick([0, 100, 100, 0.8 * LEASE_MS]);
    const step = async () => {
      if (this.#risks(0.15)) this.#harm(process);
      await sleep(process.machine.clock, stepMs);
    };
    await step();
    const stopsEarly = random.withProbability(0.4) && lease.signal.aborted;
    const isRefused = !stopsEarly && this.#risks(0.15);
    this.#hasDoubt ||= !isRefused || this.mode === 'never';
    if (stopsEarly) return 'stopped early';
    if (isRefused) throw new Error('refused');
    if (this.mode === 'transaction') {
      const { Key, ExpressionAttributeValues, ...rest } = lease.complete(receipt).Update;
      const completion = { ...rest, Key: toItem(Key), ExpressionAttributeValues: toItem(ExpressionAttributeValues) };
      this.#finished.add(receipt.call);
      await process
        .send('', () => table.transact([DEBIT, completion]))
        .catch(() => {
          if (random.withProbability(0.5)) throw new Error('the transaction failed');
        });
      await step();
      return receipt;
    }
    this.#effects += 1;
    await step();
    if (this.#risks(0.1)) throw new Error('timed out');
    this.#finished.add(receipt.call);
    return receipt;
  }

  #checkResult(result: Receipt, input: number): void {
    this.#results.add(JSON.stringify(result));
    if (!this.#finished.has(result?.call)) this.violations.push('unfinished work counts as done');
    else if (result.call !== this.#lastStarted) this.violations.push('the result is of a try that was taken over');
    else if (result.input !== input) this.violations.push('the result is of another input');
    if (this.mode === 'transaction' && this.#debits !== 1) this.violations.push('a result has no debit');
  }

  #untilSettled(): Promise<void> {
    const hasEnded = ({ end, process }: Call) => end !== undefined || !process.machine.alive;
    return this.#sim.until('every call ends', () => this.calls.every(hasEnded));
  }

  /** The requests of a call that has ended may still end a dead lease, but change no state, token or result. */
  async #sendLateCopies(): Promise<void> {
    const sim = this.#sim;
    const stateOf = () => {
      const { state, term, result } = [...sim.table.items.values()].find((item) => item.state) ?? {};
      return state === undefined || state.S === 'free' ? 'free' : JSON.stringify([state, term, result]);
    };
    const before = stateOf();
    const sent = this.calls.flatMap(({ http, end }) => (end === undefined ? [] : (http?.sent ?? [])));
    const distinct = new Map(
      sent.map(([route, body]) => [JSON.stringify([route, { ...body, seen: 0 }]), [route, body]]),
    );
    for (const [route, body] of [...distinct.values(), ...[...distinct.values()].reverse()]) {
      await sim.answer(this.#servers!.serve(route, body));
      if (stateOf() !== before) return void this.violations.push(`a late copy of ${route} has changed the key`);
    }
  }

  /** If the outcome is unknown, an operator looks up whether the effect has happened. */
  async #lastCall(): Promise<void> {
    const sim = this.#sim;
    const last = this.#call(sim.start());
    await this.#untilSettled();
    if (last.end !== 'OutcomeUnknown') {
      if (last.end !== 'result' && last.end !== 'InputMismatch') this.violations.push(`the last call got ${last.end}`);
      return;
    }
    if (this.mode === 'transaction' || this.mode === 'repeatable')
      this.violations.push('repeatable work stays blocked');
    // The library gives up on a write after 30 s, but these clients never do.
    const isExact = this.calls.every(({ http }) => http) && ['never', 'harmless errors'].includes(this.mode);
    if (isExact && !this.#hasDoubt) this.violations.push('the outcome is unknown although no work had an effect');
    const operator = this.#once(sim.start());
    const status = (await sim.answer(operator.status()))!;
    const hadEffect = this.#effects > 0;
    this.#finished.add(this.#lastStarted!);
    const settling = hadEffect
      ? operator.resolve(status, { call: this.#lastStarted, input: 30 })
      : operator.forget(status);
    if (!(await sim.answer(settling))) this.violations.push('the operator could not settle the key');
    const again = this.#call(sim.start());
    await this.#untilSettled();
    if (again.end !== 'result' || again.runs !== (hadEffect ? 0 : 1))
      this.violations.push(`after the operator, a call ran ${again.runs} times and got ${again.end}`);
  }

  #checkTotals(): void {
    const runs = this.calls.reduce((sum, call) => sum + call.runs, 0);
    if (this.mode !== 'repeatable' && this.#effects + this.#debits > 1)
      this.violations.push('the effect happened twice');
    if (this.#results.size > 1) this.violations.push('callers got different results');
    if (this.#isCalm && runs !== 1) this.violations.push(`${runs} calls worked without any fault`);
  }
}
