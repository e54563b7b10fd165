/**
 * Follows the event stream. It reconnects, resumes after the last event, and drops duplicates. A restarted console
 * sends its whole history, and the page starts over. A hidden page has no stream, because a browser opens only six
 * connections to a server. For the same reason, the console lets only three pages keep theirs, and the others poll.
 */

const RECONNECT_MS = 700;
const POLL_MS = 400;
/** How long a silent connection is kept, because it may still deliver delayed data. */
const TIMEOUT_TICKS = 8;
/** Used until the console has announced its tick interval. */
const FIRST_TICK_MS = 1_000;

/**
 * @param onLink receives the connection state: `live` (it has caught up), `silent` (no message for two ticks), `ended`
 * (the console has shut down), `refused` (the page lacks this console's token), `cut` (no connection) or `idle` (the
 * page is hidden, or has just become visible)
 */
export function follow({ token, onHello, onFact, onTick, onLink }) {
  let source;
  let run;
  let last = 0;
  let heardAt = performance.now();
  let tickMs = FIRST_TICK_MS;
  let link = '';
  let timer;

  function set(state) {
    if (state !== link) onLink(state);
    link = state;
  }

  /** Any message shows that the connection is alive. */
  const heard = (event) => {
    heardAt = performance.now();
    return JSON.parse(event.data);
  };

  /** Replaces the stream, if there is one. */
  function open() {
    clearTimeout(timer);
    source?.close();
    if (document.hidden) return set('idle');
    const query = new URLSearchParams({ canPoll: '' });
    if (token) query.set('token', token);
    if (run) query.set('after', `${run}.${last}`);
    heardAt = performance.now();
    source = new EventSource(`/events?${query}`);
    source.addEventListener('hello', (event) => {
      const hello = JSON.parse(event.data);
      if (hello.run !== run || !hello.resumed) last = 0;
      run = hello.run;
      tickMs = hello.tickMs;
      onHello(hello);
      heard(event);
    });
    source.addEventListener('fact', (event) => {
      const fact = heard(event);
      const n = Number(event.lastEventId.split('.')[1]);
      if (n <= last) return;
      last = n;
      onFact(fact);
    });
    source.addEventListener('tick', (event) => {
      onTick(heard(event));
      set('live');
    });
    source.addEventListener('again', () => {
      source.close();
      timer = setTimeout(open, POLL_MS);
    });
    source.addEventListener('end', () => reconnect('ended'));
    source.addEventListener('error', async ({ target: failed }) => {
      const wasAnswered = failed.readyState === EventSource.CLOSED;
      failed.close();
      const state = wasAnswered && (await isRefused(failed.url)) ? 'refused' : link === 'ended' ? 'ended' : 'cut';
      if (failed === source) reconnect(state);
    });
  }

  /** EventSource does not tell the status of a response. */
  async function isRefused(url) {
    const answer = await fetch(url, { signal: AbortSignal.timeout(2 * tickMs) }).catch(() => undefined);
    return answer?.status === 401;
  }

  /** Reconnects manually, because EventSource gives up after the first HTTP error. */
  function reconnect(state) {
    source.close();
    set(state);
    timer = setTimeout(open, RECONNECT_MS);
  }

  setInterval(() => {
    if (source === undefined || source.readyState === EventSource.CLOSED) return;
    const silentMs = performance.now() - heardAt;
    if (silentMs > TIMEOUT_TICKS * tickMs) reconnect('cut');
    else if (silentMs > 2 * tickMs && link === 'live') set('silent');
  }, 200);
  document.addEventListener('visibilitychange', open);
  open();
}
