/** What the runbooks' tests act on: candidates on a table of their own, and an operator who pastes commands. */
import { execFile } from 'node:child_process';
import { type AttributeValue, PutItemCommand, ScanCommand } from '@aws-sdk/client-dynamodb';
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { expect } from 'vitest';
import { Election, type ElectionOptions } from '../../../lib/index.js';
import { stallFreeEnv } from '../../support/built.js';
import { longer, Scene } from '../../support/scene.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { Cli, PROGRAM } from '../cli/cli.js';

export const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, n) => from + n);

type Backup = readonly Record<string, AttributeValue>[];

/** The operator confirms each command that asks. */
const TENURE = `tenure() {
  case "$1 $2" in 'checkpoint set' | 'checkpoint reset' | 'job remove' | 'job dismiss' | failover*) set -- "$@" --yes ;; esac
  case "$*" in *--unfinished*) set -- "$@" --yes ;; esac
  "${process.execPath}" "${PROGRAM}" "$@"
}`;

export class Deployment {
  readonly cli: Cli;
  readonly documents: DynamoDBDocumentClient;
  readonly table: TestTable;

  private constructor(private readonly scene: Scene) {
    this.cli = new Cli(scene);
    this.documents = scene.documents();
    this.table = scene.table;
  }

  /** It ends with the test's scene. */
  static async in(scene: Scene): Promise<Deployment> {
    const own = new Scene(await freshTable());
    scene.afterwards(() => own.end());
    return new Deployment(own);
  }

  candidate(name: string, options: Partial<ElectionOptions> = {}): Election {
    const { tableName, client } = this.table;
    const election = new Election({ name, tableName, client, ...longer(2), ...options });
    election.on('error', () => {});
    this.scene.afterwards(() => election.close());
    return election;
  }

  /** Runs commands in a shell, and returns the exit code of the last one. */
  attempt(commands: string): Promise<{ code: unknown; out: string; err: string }> {
    // On the real clock, a command would take a run on this process's lagging clock for crashed.
    const options = { cwd: this.cli.file(''), env: { ...this.cli.env, ...stallFreeEnv(this.table.endpoint) } };
    return new Promise((resolve) => {
      execFile('bash', ['--norc', '-c', `${TENURE}\n${commands}`], options, (error, out, err) =>
        resolve({ code: error === null ? 0 : error.code, out, err }),
      );
    });
  }

  /** Runs commands that must succeed, and returns their standard output. */
  async operate(commands: string): Promise<string> {
    const { code, out, err } = await this.attempt(`set -e\n${commands}`);
    expect(code, `${commands}\n${out}${err}`).toBe(0);
    return out.trim();
  }

  async backUp(): Promise<Backup> {
    const { client, tableName } = this.table;
    return (await client.send(new ScanCommand({ TableName: tableName, ConsistentRead: true }))).Items ?? [];
  }

  async restore(backup: Backup): Promise<void> {
    const { client, tableName } = this.table;
    for (const Item of backup) await client.send(new PutItemCommand({ TableName: tableName, Item }));
  }
}
