/** Formats the results of the part `forward`. */
import { spread } from '../statistics.js';
import { ms, type Section, table, whole } from '../table.js';
import {
  type CpuRound,
  type FailureCount,
  type ForwardResults,
  IN_FLIGHT,
  PAUSE_MS,
  REQUESTS_PER_SECOND,
} from './results.js';

export function forwardTable({ cpu, failures }: ForwardResults): Section {
  const median = (of: (round: CpuRound) => number): number => spread(cpu.map(of))!.p50;
  const cpuRow = (title: string, ours: keyof CpuRound, peer: keyof CpuRound): string[] => {
    const micros = [ours, peer].map((path) => median((round) => round[path]).toFixed(1));
    const ratio = median((round) => round[ours] / round[peer]).toFixed(2);
    return [title, ...micros, ratio];
  };
  const failureRow = (title: string, { requests, failed, slowestMs }: FailureCount): string[] => [
    title,
    `${whole(failed)} of ${whole(requests)}`,
    ms(slowestMs),
  ];
  return [
    'Forwarding',
    table(
      [
        `CPU time of a request, ${IN_FLIGHT} in flight`,
        'Tenure, µs',
        'bare, µs',
        `ratio, median of ${cpu.length} rounds`,
      ],
      [
        cpuRow('forwarded, beside a pipe proxy; both servers count', 'forwarded', 'proxied'),
        cpuRow('on the leader, beside a plain server', 'leader', 'plain'),
      ],
    ),
    table(
      [`${REQUESTS_PER_SECOND} requests a second`, 'failed requests', 'the slowest, ms'],
      [
        failureRow('six deployments of the leader', failures.deployments),
        failureRow('the leader is killed', failures.kill),
        failureRow(`the leader is paused for ${PAUSE_MS / 1000} s`, failures.pause),
      ],
    ),
  ];
}
