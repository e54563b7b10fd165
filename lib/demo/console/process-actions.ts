/** The actions on one process on this machine: when each is impossible, how it is described, and how it is done. */

import type { Action } from '../../console/console-source.js';
import type { CandidateGroup } from '../election/candidate-group.js';
import type { CandidateProcess } from '../election/candidate-process.js';

export type ProcessAction = Exclude<Extract<Action, { id: string }>['action'], 'transfer'>;

interface ProcessActionRule {
  /** Why it is impossible; undefined if it is possible. */
  impossible?(candidate: CandidateProcess): string | undefined;
  /** What was done, to be read after the name of the process. */
  readonly described: string;
  why(candidate: CandidateProcess): string;
  run(group: CandidateGroup, candidate: CandidateProcess): Promise<void> | void;
}

/** Of a process that continues, and had prepared writes. */
const lateWrites = ({ prepared }: CandidateProcess) =>
  prepared > 0 ? ': it sends the two writes that it had prepared' : '';

export const PROCESS_ACTIONS: Readonly<Record<ProcessAction, ProcessActionRule>> = {
  kill: {
    described: 'is killed',
    why: () => 'SIGKILL, by the console: it gives nothing back',
    run: (group, candidate) => group.kill(candidate),
  },
  pause: {
    impossible: ({ id, isPaused }) => (isPaused ? `${id} is paused already.` : undefined),
    described: 'is paused',
    why: () => 'SIGSTOP, by the console: it stands still',
    run: (group, candidate) => group.pause(candidate),
  },
  resume: {
    impossible: ({ id, isPaused }) => (isPaused ? undefined : `${id} is not paused.`),
    described: 'goes on',
    why: (candidate) => `SIGCONT, by the console${lateWrites(candidate)}`,
    run: (group, candidate) => group.resume(candidate),
  },
  cut: {
    impossible: ({ id, isCutOff }) => (isCutOff ? `${id} is cut off already.` : undefined),
    described: 'is cut off',
    why: () => 'its connection to the table is cut, by the console: it runs, and reaches nothing',
    run: (group, candidate) => group.cutOff(candidate),
  },
  join: {
    impossible: ({ id, isCutOff }) => (isCutOff ? undefined : `${id} is not cut off.`),
    described: 'is joined again',
    why: (candidate) => `its connection to the table is restored, by the console${lateWrites(candidate)}`,
    run: (group, candidate) => group.rejoin(candidate),
  },
  end: {
    described: 'is asked to end',
    why: () => 'SIGTERM, by the console: it closes in order',
    run: (group, candidate) => group.stop(candidate),
  },
};
