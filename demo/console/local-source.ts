/**
 * The console source of the election demo. It combines the table's state with the candidates' own reports, and adds
 * actions on their processes.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { realClock } from '../../lib/base/clock.js';
import { type Console, startConsole } from '../../lib/console/console.js';
import type { EmitEvent } from '../../lib/console/console-events.js';
import {
  type Action,
  type ActionName,
  type ConsoleSource,
  ImpossibleAction,
} from '../../lib/console/console-source.js';
import type { OverviewView } from '../../lib/console/overview-view.js';
import { type TableSource, tableSource } from '../../lib/console/table-source.js';
import { lostSentence } from '../../lib/lease/reasons.js';
import type { CandidateGroup } from '../election/candidate-group.js';
import type { CandidateReport } from '../election/candidate-messages.js';
import type { CandidateProcess } from '../election/candidate-process.js';
import { refusalText } from '../election/event-log.js';
import { PROCESS_ACTIONS, type ProcessAction } from './process-actions.js';

/** Each candidate is a Node process, so memory limits their number. */
const MAX_ALIVE = 12;
const BASE_ACTIONS: readonly ActionName[] = [
  'challenge',
  'transfer',
  'revoke',
  'kill',
  'pause',
  'resume',
  'end',
  'add',
];

export interface LocalSourceOptions {
  readonly group: CandidateGroup;
  /** A client for their engine. */
  readonly client: DynamoDBClient;
  /** Shown in the page header. */
  readonly title: string;
}

export function localSource(options: LocalSourceOptions): ConsoleSource {
  return new LocalSource(options);
}

/**
 * Starts the console, and resolves when it listens. Close it before the group.
 *
 * @param options.port default: a free one, so that several demos can run at once
 */
export function openLocalConsole({
  port = 0,
  ...options
}: LocalSourceOptions & { readonly port?: number }): Promise<Console> {
  return startConsole({ source: localSource(options), port });
}

class LocalSource implements ConsoleSource {
  readonly title: string;
  readonly actions: readonly ActionName[];
  readonly checkpoint = (name: string) => this.#table.checkpoint(name);
  readonly #table: TableSource;
  readonly #group: CandidateGroup;
  readonly #statuses = new Map<string, string>();
  /** Partitioned candidates whose first error has been logged. */
  readonly #unreached = new Set<CandidateProcess>();
  #emit: EmitEvent = () => {};

  constructor({ group, client, title }: LocalSourceOptions) {
    const { tableName, election } = group.options;
    this.title = title;
    this.#group = group;
    this.actions = group.canCutOff ? [...BASE_ACTIONS, 'cut', 'join'] : BASE_ACTIONS;
    this.#table = tableSource({ tableName, client, elections: [election], oneClock: true });
  }

  start(emit: EmitEvent): void {
    this.#emit = emit;
    this.#table.start(emit);
    this.#group.on('report', this.#onReport);
    this.#group.on('ended', this.#ended);
    this.#group.on('change', this.#changed);
    this.#changed();
  }

  get locks(): ConsoleSource['locks'] {
    return this.#table.locks;
  }

  overview(): Promise<OverviewView> {
    return this.#table.overview();
  }

  async act(action: Action): Promise<string> {
    if (action.action === 'challenge' || action.action === 'transfer' || action.action === 'revoke') {
      return this.#table.act(action);
    }
    if (!('election' in action)) return this.#table.act(action);
    if (action.election !== this.#name) throw new ImpossibleAction(`The demo's election is "${this.#name}".`);
    if (action.action === 'add') return this.#add();
    if (!('id' in action)) return this.#table.act(action);
    const candidate = this.#group.all.find(({ id }) => id === action.id);
    if (candidate === undefined) throw new ImpossibleAction(`There is no candidate "${action.id}" here.`);
    if (!candidate.isAlive) throw new ImpossibleAction(`${candidate.id} has already exited.`);
    return this.#do(action.action, candidate);
  }

  async close(): Promise<void> {
    this.#group.off('report', this.#onReport);
    this.#group.off('ended', this.#ended);
    this.#group.off('change', this.#changed);
    await this.#table.close();
  }

  async #do(action: ProcessAction, candidate: CandidateProcess): Promise<string> {
    const { impossible, described, why, run } = PROCESS_ACTIONS[action];
    const reason = impossible?.(candidate);
    if (reason !== undefined) throw new ImpossibleAction(reason);
    const role = candidate.isLeading ? `, leader of term ${candidate.term},` : '';
    const sentence = `${candidate.id} (process ${candidate.pid})${role} ${described}`;
    this.#note(sentence, why(candidate));
    const doing = Promise.resolve(run(this.#group, candidate));
    // A graceful shutdown may take a while, so the response does not wait for it.
    if (action === 'end') doing.catch((error: Error) => this.#note(error.message, ''));
    else await doing;
    return sentence;
  }

  #add(): string {
    if (this.#group.alive.length >= MAX_ALIVE) {
      throw new ImpossibleAction(`The limit is ${MAX_ALIVE} candidates: stop or kill one first.`);
    }
    const { id } = this.#group.add();
    const sentence = `${id} joins as a candidate`;
    this.#note(sentence, 'added by the console');
    return sentence;
  }

  readonly #onReport = (candidate: CandidateProcess, report: CandidateReport): void => {
    const { id } = candidate;
    const tracker = this.#table.tracker(this.#name);
    switch (report.is) {
      case 'leadership': {
        const { term, holder, previous, reason, acquiredAt, vacatedAt } = report;
        const { leaseMs } = this.#group.options.timings;
        if (holder === undefined) tracker?.vacated({ term, previous, reason, at: vacatedAt ?? this.#now });
        else tracker?.termStarted({ term, holder, previous, reason, leaseMs, at: acquiredAt ?? this.#now });
        break;
      }
      case 'heartbeat':
        tracker?.heartbeat({ term: report.term, beat: report.beat, at: report.sentAt });
        break;
      case 'lost': {
        const { term, reason } = report;
        const text = `${id} has stepped down from term ${term}`;
        this.#emit({
          is: 'lost',
          election: this.#name,
          at: this.#now,
          id,
          term,
          reason,
          text,
          why: lostSentence(reason),
        });
        break;
      }
      case 'refused': {
        const { by, term, found } = report;
        const text = `a fenced write of ${id} is rejected`;
        const why = refusalText(report);
        this.#emit({ is: 'refused', election: this.#name, at: this.#now, id, by, term, found, text, why });
        break;
      }
      case 'error':
        this.#reportError(candidate, report.message);
        break;
    }
  };

  readonly #ended = (candidate: CandidateProcess): void => {
    const { exit, endRequested } = candidate.process;
    if (exit?.code === 0) this.#note(`${candidate.id} has shut down`, 'exit code 0');
    else if (!endRequested) this.#note(`${candidate.id} is dead`, `ended by ${exit?.signal ?? 'itself'}`);
  };

  readonly #changed = (): void => {
    for (const candidate of this.#group.all) {
      const { id, activity, isCutOff, pid } = candidate;
      if (!isCutOff) this.#unreached.delete(candidate);
      const status = `${activity} ${isCutOff}`;
      if (this.#statuses.get(id) === status) continue;
      this.#statuses.set(id, status);
      this.#emit({ is: 'candidate', election: this.#name, at: this.#now, id, status: activity, isCutOff, pid });
    }
  };

  /** A partitioned candidate reports the same error for every request, so only the first is logged. */
  #reportError(candidate: CandidateProcess, message: string): void {
    if (this.#unreached.has(candidate)) return;
    if (candidate.isCutOff) this.#unreached.add(candidate);
    this.#note(`${candidate.id} reports an error`, message);
  }

  #note(text: string, why: string): void {
    this.#emit({ is: 'note', election: this.#name, at: this.#now, text, why });
  }

  get #name(): string {
    return this.#group.options.election;
  }

  get #now(): number {
    return realClock.now().wall;
  }
}
