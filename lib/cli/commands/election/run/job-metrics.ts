/** The gauges that `tenure run` serves for its job. They come from the run record, so all hosts show the same. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Attributes } from '../../../../base/meter.js';
import type { Election } from '../../../../election/election.js';
import type { MetricFamily } from '../../../../http/server/prometheus.js';
import { JOB_HEALTHS, type JobView, lastEnded } from '../../../../jobs/job-view.js';
import { readJob } from '../../../output/job-lines.js';

/** Scrapes within this time share one read. */
const FRESH_MS = 1_000;
/** A slow table must not make the scrape of the other metrics time out. */
const MAX_WAIT_MS = 3_000;

/** @returns a function that reads the gauges. It returns none while the record cannot be read. */
export function jobGauges(observer: Election): () => Promise<MetricFamily[]> {
  let reading: Promise<JobView | undefined> | undefined;
  const forget = () => {
    reading = undefined;
  };
  return async () => {
    reading ??= readJob(observer)
      .catch(() => undefined)
      .finally(() => setTimeout(forget, FRESH_MS).unref());
    const job = await Promise.race([reading, sleep(MAX_WAIT_MS, undefined, { ref: false })]);
    return job === undefined ? [] : gaugesOf(observer.name, job);
  };
}

function gaugesOf(election: string, job: JobView): MetricFamily[] {
  const own = { 'tenure.election.name': election };
  const seconds = (name: string, help: string, ms: number | undefined, labels: Attributes = {}): MetricFamily => ({
    name: `tenure_job_${name}_seconds`,
    type: 'gauge',
    help,
    samples: ms === undefined ? [] : [{ labels: { ...own, ...labels }, value: ms / 1_000 }],
  });
  const last = lastEnded(job);
  const success = job.runs.find(({ outcome }) => outcome === 'done');
  const successAt = success && (success.startedAt ?? success.periodAt) + (success.durationMs ?? 0);
  return [
    {
      name: 'tenure_job_health',
      type: 'gauge',
      help: 'Whether the job has this health.',
      samples: JOB_HEALTHS.map((health) => ({
        labels: { ...own, 'tenure.job.health': health },
        value: Number(health === job.health),
      })),
    },
    seconds('last_run_time', 'When the last run that has ended began.', last?.startedAt ?? last?.periodAt, {
      'tenure.job.outcome': last?.outcome ?? '',
      'tenure.job.host': last?.host ?? '',
      'tenure.job.error': last?.error ?? '',
    }),
    seconds('last_run_duration', 'The duration of the last run that has ended.', last?.durationMs),
    seconds('last_success_time', 'When any host last completed the job.', successAt),
    seconds('next_run_time', 'The next firing, unless the job is paused.', job.nextAt),
  ];
}
