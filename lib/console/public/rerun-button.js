/** The button that runs one firing of a job under its own idempotency key. */
import { byId, enable, setText } from './format.js';
import { fullTime } from './units.js';

/**
 * @param warning why the operator must confirm it. Without one, the firing runs only if it is still unfinished
 * @param act false if the page cannot act
 */
export function showRerunButton(button, { at, label, warning }, { reruns = [], runs }, act) {
  const isRunning = runs.some(({ outcome, periodAt }) => outcome === 'running' && periodAt === at);
  const progress = isRunning ? 'Running' : reruns.includes(at) ? 'Requested' : undefined;
  const isEnabled = act !== false && progress === undefined;
  setText(button, progress ?? label);
  button.ariaLabel = `${progress ?? label}: ${fullTime(at)}`;
  enable(button, isEnabled);
  button.onclick = ({ detail }) => {
    // The second click of a double click could hit another firing, whose row has moved.
    if (!isEnabled || detail > 1) return;
    const action = { action: 'runJob', firing: new Date(at).toISOString(), ifUnfinished: warning === undefined };
    if (warning === undefined) return act(action);
    setText(byId('rerun-warning'), warning);
    act(action, { kind: 'rerun', question: `Run the firing of ${fullTime(at)} again?`, label: 'Run again' });
  };
}
