/** The live view: the candidates on a terminal, and keys that do things to it. */

import { hostMs } from '../../local/process/host-clock.js';
import { LiveScreen } from '../terminal/live-screen.js';
import type { CandidateGroup } from './candidate-group.js';
import type { CandidateReport } from './candidate-messages.js';
import type { CandidateProcess } from './candidate-process.js';
import { EventLog } from './event-log.js';
import { type LiveViewState, layOut } from './live-view-layout.js';

const MOST_BEATS = 60;
/** Each is a process with a runtime of its own. */
const MOST_ALIVE = 12;

export interface LiveOptions {
  readonly group: CandidateGroup;
  readonly candidates: number;
  readonly title: string;
  /** Ends the view. */
  readonly signal: AbortSignal;
}

/** Shows the candidates until the user quits, or the signal aborts. */
export async function showLive(options: LiveOptions): Promise<void> {
  await new LiveView(options).run();
}

class LiveView {
  readonly #eventLog = new EventLog();
  /** When heartbeats landed, on the host's clock. */
  readonly #beats: number[] = [];
  /** The leader that was elected last, and when. */
  #office: { leader: CandidateProcess; term: number; since: number; over: boolean } | undefined;
  #help = false;
  readonly #screen = new LiveScreen((terminal) => layOut(this.#state(), terminal), {
    k: () => this.#toLeader('kill', (leader) => void this.#do(this.group.kill(leader))),
    m: () => this.#toLeader('lose', (leader) => void this.#do(this.group.loseMachine(leader))),
    p: () => this.#toLeader('pause', (leader) => void this.#do(this.group.pause(leader))),
    e: () => this.#toLeader('ask to resign', (leader) => this.group.resign(leader)),
    t: () => this.#toLeader('terminate', (leader) => void this.#do(this.group.stop(leader))),
    c: () => this.#cutOff(),
    j: () => this.#join(),
    r: () => this.#resume(),
    a: () => this.#add(),
    '?': () => {
      this.#help = !this.#help;
    },
  });

  constructor(private readonly options: LiveOptions) {}

  get group(): CandidateGroup {
    return this.options.group;
  }

  async run(): Promise<void> {
    const { group, candidates, signal } = this.options;
    group.on('report', (candidate, report) => this.#see(candidate, report));
    group.on('ended', (candidate) => this.#note(`${candidate.id} has ended (${howEnded(candidate)})`));
    await this.#screen.run(signal, () => {
      for (let n = 0; n < candidates; n += 1) group.add();
      this.#note(`${candidates} candidates start, each a process of its own`);
    });
  }

  #see(candidate: CandidateProcess, report: CandidateReport): void {
    if (report.is === 'heartbeat') {
      this.#beats.push(hostMs());
      this.#beats.splice(0, this.#beats.length - MOST_BEATS);
    }
    if (report.is === 'elected') {
      this.#office = { leader: candidate, term: report.term, since: report.at, over: false };
    }
    if (report.is === 'lost' && this.#office?.term === report.term) this.#office.over = true;
    const sentence = this.#eventLog.describe(candidate, report);
    if (sentence !== undefined) this.#note(sentence);
  }

  #note(text: string): void {
    this.#screen.note(text);
  }

  #toLeader(what: string, act: (leader: CandidateProcess) => void): void {
    const { leader } = this.group;
    if (leader === undefined) {
      this.#note(`there is no leader to ${what} at the moment`);
      return;
    }
    const signal =
      {
        kill: 'SIGKILL to',
        lose: 'SIGKILL to the guardian and to',
        pause: 'SIGSTOP to',
        terminate: 'SIGTERM to',
        'cut off': 'the connection to the table is cut for',
      }[what] ?? 'the end of office for';
    this.#note(`${signal} ${leader.id}, leader of term ${leader.term}`);
    act(leader);
  }

  #resume(): void {
    const paused = this.group.alive.filter((candidate) => candidate.isPaused);
    if (paused.length === 0) this.#note('nobody is paused');
    for (const candidate of paused) {
      this.#note(
        `SIGCONT to ${candidate.id}${candidate.prepared > 0 ? ', which sends the writes that it had prepared' : ''}`,
      );
      this.group.resume(candidate);
    }
  }

  #cutOff(): void {
    if (this.group.canCutOff) this.#toLeader('cut off', (leader) => void this.#do(this.group.cutOff(leader)));
    else this.#note('nobody can be cut off here: the way to the engine is encrypted');
  }

  #join(): void {
    const cutOff = this.group.alive.filter((candidate) => candidate.isCutOff);
    if (cutOff.length === 0) this.#note('nobody is cut off');
    for (const candidate of cutOff) {
      this.#note(`${candidate.id} is joined again`);
      this.group.rejoin(candidate);
    }
  }

  #add(): void {
    const isFull = this.group.alive.length >= MOST_ALIVE;
    this.#note(isFull ? `${MOST_ALIVE} candidates are enough for one machine` : `${this.group.add().id} starts`);
  }

  /** A failure is noted, and the view goes on. */
  async #do(action: Promise<void>): Promise<void> {
    await action.catch((error: Error) => this.#note(error.message));
  }

  #state(): LiveViewState {
    const { group, options } = this;
    const now = hostMs();
    const office = this.#office;
    // Of those that have ended, only the last are shown.
    const gone = group.all.filter((candidate) => !candidate.isAlive).slice(-3);
    return {
      title: options.title,
      timings: group.options.timings,
      ...(office && {
        office: { leader: office.leader.id, term: office.term, forMs: now - office.since, gone: fate(office) },
      }),
      leftMs: office === undefined || office.over ? 0 : Math.max(0, office.leader.leaseEndsAt - now),
      heartbeatAges: this.#beats.map((at) => now - at),
      candidates: group.all
        .filter((candidate) => candidate.isAlive || gone.includes(candidate))
        .map(({ id, status, pid, priority, requests }) => ({ id, status, pid, priority, ...requests })),
      events: this.#screen.events,
      broken: group.invariants.violations,
      help: this.#help,
    };
  }
}

function fate({ leader, over }: { leader: CandidateProcess; over: boolean }): 'paused' | 'dead' | 'over' | undefined {
  if (!leader.isAlive) return 'dead';
  if (leader.isPaused) return 'paused';
  return over ? 'over' : undefined;
}

function howEnded({ process: { exit } }: CandidateProcess): string {
  return exit?.signal ?? `exit code ${exit?.code}`;
}
