/** The parts of the election page that only a scheduled job has. The page loads them when it learns of the first job. */

import { byId, element, enable, onPress, setText } from './format.js';
import { showBacklog } from './job-backlog.js';
import { showRerunButton } from './rerun-button.js';
import { fullTime, moment, ms, span } from './units.js';

await new Promise((resolve) => {
  document.head.append(element('link', { rel: 'stylesheet', href: 'job.css', onload: resolve, onerror: resolve }));
});

/** The runs that the rows show, as JSON. Rows that stay the same keep the keyboard focus. */
let shownRuns;
/** The job on display, and the function that acts on it. */
let shown;

/** Renders the parts that change only on events. @param job undefined for an election without a job */
export function showJob(job, { canAct, isLed }, act) {
  document.body.toggleAttribute('data-job', job !== undefined);
  if (job === undefined) return;
  shown = { job, act };
  const isPaused = job.pausedAt !== undefined;
  setText(byId('schedule'), job.words.schedule);
  // Only `tenure resume` ends a maintenance window, and nothing starts in it. Its end would also end a pause.
  const canStart = canAct && job.electionPausedBy === undefined;
  enable(byId('runJob'), canStart && (job.requestedAt === undefined || job.requestsParked === true));
  enable(byId('pauseJob'), canStart && !isPaused);
  enable(byId('resumeJob'), canStart && isPaused);
  enable(byId('stopRun'), canAct && isLed && job.state === 'running');
  showBacklog(job, { canStart, canDismiss: canAct }, act);
  byId('reruns').hidden = job.reruns === undefined;
  setText(byId('reruns'), `Waiting for a host to run again: ${job.reruns?.map(fullTime).join(', ')}`);
  showRuns(job, canStart, act);
}

function showRuns(job, canAct, act) {
  const { runs, repeatable } = job;
  const [body] = byId('runs').tBodies;
  const wanted = JSON.stringify([runs, repeatable]);
  if (shownRuns !== wanted) {
    shownRuns = wanted;
    byId('runs').hidden = runs.length === 0;
    byId('no-runs').hidden = runs.length > 0;
    body.replaceChildren(...runs.map((run, n) => row(run, job.outputs[n])));
    for (const { run } of repeatable) body.rows[run].lastChild.append(element('button', { className: 'quiet' }));
  }
  for (const { run, warning } of repeatable) {
    const firing = { at: runs[run].periodAt, label: 'Run again', warning };
    showRerunButton(body.rows[run].querySelector('button'), firing, job, canAct && act);
  }
}

for (const action of ['pauseJob', 'resumeJob']) onPress(byId(action), () => shown.act({ action }));
onPress(byId('runJob'), () => {
  const { failed } = shown.job;
  if (failed === undefined) return shown.act({ action: 'runJob' });
  const finish = { action: 'runJob', firing: new Date(failed.at).toISOString(), ifUnfinished: true };
  setText(byId('failed-warning'), failed.text);
  shown.act((choice) => (choice === 'finish' ? finish : { action: 'runJob', newKey: true }), {
    kind: 'failed',
    question: 'Finish the failed firing, or start a new run?',
    label: 'Start a new run',
  });
});
onPress(byId('stopRun'), () => {
  const { host = 'its host' } = shown.job.runs.find(({ outcome }) => outcome === 'running') ?? {};
  shown.act({ action: 'challenge' }, { kind: 'stop', question: `Stop the run on ${host}?`, label: 'Stop the run' });
});

function row(
  { periodAt, try: number = '–', requested, requestedAt, outcome, count = 1, durationMs, host = '–', error },
  output,
) {
  const cell = (text) => element('td', { textContent: text });
  const result = element('span', { textContent: count > 1 ? `${outcome} (${count} firings)` : outcome });
  result.dataset.outcome = outcome;
  const kind = cell(requested ? (requestedAt === undefined ? 'requested' : 'rerun') : number);
  kind.toggleAttribute('data-try', !requested && number !== '–');
  return element(
    'tr',
    {},
    element('th', { scope: 'row', textContent: fullTime(periodAt) }),
    kind,
    element(
      'td',
      {},
      result,
      ...[error, output].filter(Boolean).map((text) => element('small', { textContent: text })),
    ),
    cell(durationMs === undefined ? '–' : (durationMs < 1_000 ? ms : span)(durationMs)),
    cell(host),
    cell(''),
  );
}

/** A server finds a request within 10 s, and a function that is invoked each minute within two. */
const UNTAKEN_MS = 15_000;

/** Renders the parts that change with time. */
export function showJobTime({ nextAt, pausedAt, requestedAt, requestsParked, heldUntil, state, runs }, now) {
  const none = pausedAt === undefined ? 'unknown' : 'none while paused';
  setText(byId('next-run'), nextAt === undefined ? none : `${fullTime(nextAt)}, in ${span(nextAt - now)}`);
  const { host = 'a host', startedAt } = runs.find(({ outcome }) => outcome === 'running') ?? {};
  const duration = startedAt === undefined ? '' : `, for ${span(now - startedAt)}`;
  setText(byId('running'), state === 'running' ? `on ${host}${duration}` : 'not now');
  byId('requested').hidden = requestedAt === undefined;
  if (requestedAt === undefined) return;
  const advice = requestsParked
    ? ' It starts after the resume.'
    : state === 'running'
      ? ' It waits for the run in progress.'
      : heldUntil !== undefined || now - requestedAt < UNTAKEN_MS
        ? ''
        : ' A function or a crontab finds it at its next invocation. Otherwise, check that a host is running.';
  setText(byId('requested'), `No host has started the run that was requested at ${moment(requestedAt)}.${advice}`);
}
