/** A FastAPI service, the Go example and a Node process on one key, all from the packed package. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect } from 'vitest';
import type { Subprocess } from '../../../lib/local/process/subprocess.js';
import { type Scene, test } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { run } from '../http/client-processes.js';
import { type Order, openOrder } from './orders/order.js';
import { installProject, type Project } from './orders/project.js';

const LANGUAGES = ['python', 'go', 'node'] as const;
type Language = (typeof LANGUAGES)[number];
/** More requests than the function may serve at once. */
const CALLERS = 15;

const folder = mkdtempSync(join(tmpdir(), 'tenure-languages-'));
let project: Project;
beforeAll(async () => {
  project = await installProject(folder);
}, 900_000);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Keeps one program of each language asking for the lock, and replaces it when it ends. */
class Load {
  readonly current = {} as Record<Language, Subprocess>;
  readonly all: Subprocess[] = [];
  /** The service's open requests, by their line. */
  readonly requests = new Map<string, AbortController>();
  readonly statuses = new Set<number>();
  #count = 0;
  #isStopped = false;

  constructor(
    private readonly scene: Scene,
    private readonly order: Order,
  ) {
    for (const language of LANGUAGES) void this.#keepRunning(language);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(Object.values(this.current).map((program) => program.end()));
  }

  async #keepRunning(language: Language): Promise<void> {
    while (!this.#isStopped) {
      const [command, ...args] = {
        python: [project.python, '-m', 'uvicorn', 'service:app', `--app-dir=${project.service}`, '--port=0'],
        go: [project.go, this.order.id, `go-${this.#count++}`],
        node: [process.execPath, project.node, this.order.id],
      }[language];
      const program = run(this.scene, command!, args, this.order.env);
      this.current[language] = program;
      this.all.push(program);
      if (language === 'python') await Promise.all(Array.from({ length: CALLERS }, () => this.#call(program)));
      if ((await program.ended) !== 0 && !program.endRequested) throw new Error(`${language}: ${program.lastOutput}`);
    }
  }

  async #call(service: Subprocess): Promise<void> {
    const [, url] = await service.waitFor(/running on (http:\S+) /);
    while (service.isAlive && !service.endRequested) {
      const line = `python-${this.#count++}`;
      const request = new AbortController();
      this.requests.set(line, request);
      try {
        const response = await fetch(`${url}/orders/${this.order.id}/${line}`, {
          method: 'POST',
          signal: request.signal,
        });
        this.statuses.add(response.status);
        await response.text();
      } catch (error) {
        if (!request.signal.aborted && !service.endRequested) throw error;
      }
      this.requests.delete(line);
    }
  }
}

test('Python, Go and Node are all served and lose no update, through cancellations and kills', async ({ scene }) => {
  const order = await openOrder(scene, project.api);
  const load = new Load(scene, order);
  const counts = (lines: string[]) => LANGUAGES.map((name) => lines.filter((line) => line.startsWith(name)).length);
  const allAreServed = async (when: string) => {
    const began = performance.now();
    const { length } = await order.lines();
    await until(`a line of each language ${when}`, async () =>
      counts((await order.lines()).slice(length)).every(Boolean),
    );
    console.log(`All were served ${Math.round(performance.now() - began)} ms ${when}.`);
  };

  try {
    await allAreServed('after the start');

    const cancelled = await order.holdWrite('python');
    for (const request of load.requests.values()) request.abort();
    await load.current.python.waitFor(`cancelled ${cancelled.line} while holding`);
    await load.current.python.waitFor('while waiting');
    await allAreServed('after the cancellations');
    expect(await cancelled.deliver(), "the cancelled holder's write").toBe(400);

    for (const language of LANGUAGES) {
      const write = await order.holdWrite(language);
      await load.current[language].end('SIGKILL');
      await allAreServed(`after the kill of ${language}`);
      expect(await write.deliver(), `the late write of ${language}`).toBe(400);
    }
  } finally {
    await load.stop();
  }

  const committed = await order.committed();
  const lines = await order.lines();
  const acknowledged = load.all.flatMap(({ out }) => out.match(/(?<=^added )\S+(?=\n)/gm) ?? []);
  const refused = (status: number) => order.api.calls.filter((call) => call.status === status).length;
  console.log(`Lines of ${LANGUAGES}: ${counts(lines)}. Throttled: ${refused(429)} of ${order.api.calls.length}.`);
  expect(lines).toEqual(committed);
  expect(lines).toEqual(expect.arrayContaining(acknowledged));
  expect(counts(acknowledged)).not.toContain(0);
  expect([...load.statuses], load.all.map(({ err }) => err).join('')).toEqual([200]);
  expect(refused(403)).toBe(0);
});
