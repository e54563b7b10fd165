/** Follows a tutorial as its reader would: takes its code blocks in order, and runs each in a terminal of its own. */

import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { expect } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';
import { freePort } from '../../../lib/local/engine/server.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built } from '../../support/built.js';
import { type ConflictProxy, startConflictProxy } from '../../support/dynamo-rules/conflict-proxy.js';
import { PATIENT_ETCDCTL } from '../../support/etcdctl.js';
import { pageOf, sectionOf } from '../../support/markers.mjs';

const ROOT = packageRoot();
const TARBALL = `/path/to/tenure/tenure-${JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')).version}.tgz`;
/** A fenced block, and the comment `<!-- not run: REASON -->` if that is on the line before it. */
const BLOCK = /^(<!-- not run: \S.* -->\n)? *```(\w*).*\n([\s\S]*?)^ *```$/gm;
/** `tenure dev` moves here, so that a proxy with DynamoDB's transaction conflicts can take its port, 8000. */
const DEV_PORT = 8001;

/** A shell that runs one block. Its process group stands for the terminal's foreground job. */
export class Terminal extends Subprocess {
  constructor(
    readonly commands: string,
    cwd: string,
    env: NodeJS.ProcessEnv,
  ) {
    super('sh', ['-ec', commands], { cwd, env, group: true });
  }

  /** Waits for a text, and returns the terminal. */
  async prints(text: string): Promise<this> {
    await this.waitFor(text);
    return this;
  }

  /** Waits for the block to end without an error, and returns its output. */
  async succeeds(): Promise<string> {
    const { code } = await this.closed;
    expect(code, `${this.commands}\n${this.output}`).toBe(0);
    return this.output;
  }

  /** Signals the whole job, as Ctrl-C does, and waits for it to end. */
  async stop(signal: NodeJS.Signals = 'SIGINT'): Promise<void> {
    if (!this.isClosed) this.kill(signal);
    await this.closed;
  }
}

export class TutorialReader {
  readonly #folder = mkdtempSync(join(tmpdir(), 'tenure-tutorial-'));
  readonly #page: string;
  readonly #blocks: { language: string; text: string }[];
  readonly #terminals: Terminal[] = [];
  /** Printed ports, and the free ports that replace them. */
  readonly #ports = new Map<number, number>();
  readonly #initialEnv: NodeJS.ProcessEnv;
  #env: NodeJS.ProcessEnv;

  private constructor(marker: string) {
    this.#page = pageOf(marker);
    this.#blocks = [...sectionOf(marker).matchAll(BLOCK)]
      .filter(([, notRun]) => notRun === undefined)
      .map(([, , language = '', text = '']) => ({ language, text }));
    // The reader has not set an endpoint yet, and npx must never download anything.
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(npm_|TENURE_|AWS_ENDPOINT_URL_|ETCDCTL_|CONSUL_)/i.test(name),
    );
    this.#initialEnv = {
      ...Object.fromEntries(inherited),
      npm_config_offline: 'true',
      npm_config_yes: 'false',
      npm_config_update_notifier: 'false',
      LEASE_MS: '8000', // of the billing example, long enough to outlast a stall
      ...PATIENT_ETCDCTL,
      CHECKPOINT_DISABLE: '1', // Consul's update check
    };
    this.#env = this.#initialEnv;
  }

  /** Runs `steps`, which must use every block of the marker's section that is not marked as not run. */
  static async follow(marker: string, steps: (reader: TutorialReader) => Promise<void>): Promise<void> {
    const reader = new TutorialReader(marker);
    let proxy: ConflictProxy | undefined;
    try {
      for (const port of [8000, DEV_PORT, 2181, 2182, 2379, 2479, 7655, 8500, 8600, 8761, 8762])
        reader.#ports.set(port, await freePort('127.0.0.1'));
      proxy = await startConflictProxy(`http://127.0.0.1:${reader.port(DEV_PORT)}`, { port: reader.port(8000) });
      await steps(reader);
      expect(
        reader.#blocks,
        `blocks of ${reader.#page} that are neither run nor marked <!-- not run: REASON -->`,
      ).toEqual([]);
    } finally {
      await Promise.all(reader.#terminals.map((terminal) => terminal.stop('SIGKILL')));
      await proxy?.stop();
      rmSync(reader.#folder, { recursive: true, force: true });
    }
  }

  port(printed: number): number {
    return this.#ports.get(printed)!;
  }

  /** The next block, which must be in `language` and contain `expected`. */
  next(language: string, expected = ''): string {
    const block = this.#blocks.shift();
    expect(block, `the next block of ${this.#page}`).toEqual({ language, text: expect.stringContaining(expected) });
    return block!.text;
  }

  /**
   * Starts commands in a new terminal. They run as printed, except on free ports, so that they meet no other program, and with a
   * gateway lease that outlasts a stall.
   */
  start(commands: string): Terminal {
    const onFreePorts = commands
      .replace(/tenure dev\b(?=.*--env)/, '$& --port 8000')
      .replace(/tenure dev\b(?!.*--env)/, `$& --port ${DEV_PORT}`)
      .replace(/tenure serve\b(?!.*--(zookeeper|etcd|consul|eureka))/, '$& --zookeeper 2181')
      .replace(/tenure serve\b/, '$& --lease 8s')
      .replace(/tenure console\b/, '$& --port 7655')
      .replace(/(?<=--port |--zookeeper |--etcd |--consul |--eureka |127\.0\.0\.1:)\d+/g, (port) =>
        String(this.port(Number(port))),
      );
    return this.#open(onFreePorts, this.#folder, this.#env);
  }

  /** Starts the next block. */
  startNext(expected: string): Terminal {
    return this.start(this.next('sh', expected));
  }

  /** Runs the next block to its end. */
  runNext(expected: string): Promise<string> {
    return this.startNext(expected).succeeds();
  }

  /** Runs the next block, a `kill`, with the reader's own process id. */
  killNext(expected: string, pid: number): Promise<string> {
    expect(pid).toBeGreaterThan(1);
    return this.start(this.next('sh', expected).replace(/^(kill(?: -\w+)?) PID\b/, `$1 ${pid}`)).succeeds();
  }

  runNextInClone(expected: string): Promise<string> {
    return this.#open(this.next('sh', expected), ROOT, this.#initialEnv).succeeds();
  }

  /** Runs the next block, and gives the environment that it sets to all later terminals. */
  async setEnvironment(): Promise<void> {
    await this.start(`${this.next('sh', 'eval')}node -p 'JSON.stringify(process.env)' > env.json`).succeeds();
    this.#env = JSON.parse(readFileSync(join(this.#folder, 'env.json'), 'utf8'));
  }

  /** Puts a program on the PATH of all later terminals. */
  addProgram(path: string): void {
    this.#env = { ...this.#env, PATH: [dirname(path), this.#env.PATH].join(delimiter) };
  }

  /** Sets variables in all later terminals. */
  addVariables(variables: Readonly<Record<string, string>>): void {
    this.#env = { ...this.#env, ...variables };
  }

  save(file: string): void {
    writeFileSync(join(this.#folder, file), this.next('js'));
  }

  /** Checks output against the next block. Times, durations and ids may differ, and `...` stands for omitted lines. */
  matchesNext(output: string): void {
    const printed = this.next('text').trimEnd().split('\n');
    const lines = printed.map((line) => (line === '...' ? '(.*\\n)*' : `${patternOf(line)}\\n`));
    expect(output.split('\n').map(generalized).join('\n')).toMatch(new RegExp(`^${lines.join('')}`, 'm'));
  }

  /**
   * Runs the next block, but links the packages that its `npm install` names instead of downloading and building them.
   * test/e2e/package installs the tarball for real.
   */
  async install(): Promise<void> {
    const block = this.next('sh', `npm install ${TARBALL}`);
    const [line, packages] = /^npm install (.*)\n/m.exec(block)!;
    const link = (target: string, path: string) => {
      const at = join(this.#folder, 'node_modules', path);
      mkdirSync(dirname(at), { recursive: true });
      symlinkSync(target, at);
    };
    for (const name of packages!.split(' ').filter((name) => name !== TARBALL)) {
      link(join(ROOT, 'node_modules', name), name);
      if (name === 'tsx') link(join(ROOT, 'node_modules/.bin/tsx'), '.bin/tsx');
    }
    const program = built('bin/tenure.ts');
    chmodSync(program, 0o755);
    link(program, '.bin/tenure');
    link(join(program, '../..'), 'tenure/dist');
    link(join(ROOT, 'examples'), 'tenure/examples');
    link(join(program, '../../../entries'), 'tenure/entries');
    copyFileSync(join(ROOT, 'package.json'), join(this.#folder, 'node_modules/tenure/package.json'));
    await this.start(block.replace(line, '')).succeeds();
  }

  #open(commands: string, cwd: string, env: NodeJS.ProcessEnv): Terminal {
    const terminal = new Terminal(commands, cwd, env);
    this.#terminals.push(terminal);
    return terminal;
  }
}

/** Replaces the parts of a line that differ from run to run. */
const generalized = (line: string): string =>
  line
    .replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ/g, 'TIME')
    .replace(/[\w.-]+-\d+-[0-9a-f]{8}\b/g, 'ID')
    .replace(/\d[\d.,]* (ms|s|min)\b( \d+ s\b)?/g, 'DURATION')
    .replace(/\s+/g, ' ')
    .trim();

const patternOf = (line: string): string => generalized(line).replace(/[^\w ]/g, '\\$&');
