/** Mutants of `tenure/forward`: the rules on which "at most once" and the drain rest. Each is caught on real sockets. */
import { at, type Mutant } from './mutant.js';

const forwarder = at('lib/forward/forwarder.ts');
const question = at('lib/forward/question.ts');
const pipe = at('lib/forward/pipe.ts');
const served = at('lib/forward/served-term.ts');
const once = (test: string) => ({ file: 'test/integration/forward/at-most-once.test.ts', test });
const drain = (test: string) => ({ file: 'test/integration/forward/drain.test.ts', test });

const NO_ANSWER = 'reportUnknownOutcome(res, this.#isSilent ? 504 : 502);';
const DROPPED = once('that the leader has dropped');
const FORGED = once('with the internal header');

export const FORWARD_MUTANTS: readonly Mutant[] = [
  {
    number: 1800,
    name: 'a request whose connection broke is sent again',
    breaks: 'it runs once',
    patches: [
      pipe(
        '  unanswered.add(sent);',
        `upstream.prependListener('close', () => res.headersSent || res.writeHead(200) &&
          http.request({ ...connection, method: req.method, path: req.url }).on('error', () => res.end()).end());`,
      ),
    ],
    by: DROPPED,
  },
  {
    number: 1801,
    name: 'a request whose connection broke is reported as not executed',
    breaks: 'its outcome is unknown',
    patches: [pipe(NO_ANSWER, "refuse(res, 503, '');")],
    by: DROPPED,
  },
  {
    number: 1802,
    name: 'a request is sent without a question',
    breaks: 'the question goes first',
    patches: [
      question('  try {\n', '  queueMicrotask(() => onAnswer({ target, ticket }));\n  return () => {};\n  try {\n'),
    ],
    by: once('does not meet a connection'),
  },
  {
    number: 1803,
    name: 'any 204 counts as an acceptance',
    breaks: 'only the leader gets it',
    patches: [question(' && reply.headers[ACCEPTANCE.header] === ticket', '')],
    by: once('reaches no other service'),
  },
  {
    number: 1804,
    name: "a peer's request is forwarded again",
    breaks: "a peer's request runs only in the term that it names",
    patches: [forwarder('else refuse(res, 503, NOT_SERVED);', 'else this.#route(req, res, handler);')],
    by: FORGED,
  },
  {
    number: 1805,
    name: "a leader takes a peer's request for any term",
    breaks: "a peer's request runs only in the term that it names",
    patches: [forwarder('message?.leader === this.#served?.name ? this.#served : undefined', 'this.#served')],
    by: FORGED,
  },
  {
    number: 1806,
    name: 'an accepted request runs after the lease has ended',
    breaks: 'no request starts without the lease',
    patches: [served('wasAccepted ? this.leadership.remainingMs() > 0 : this.isOpen', 'wasAccepted || this.isOpen')],
    by: once('that was promised'),
  },
  {
    number: 1807,
    name: 'a drain takes a request for ended when its client has left',
    breaks: 'the request ends before the release',
    patches: [served('if (res.writableEnded) this.#responses.delete(res);', 'if (true) this.#responses.delete(res);')],
    by: drain('a handler whose client has left'),
  },
  {
    number: 1808,
    name: "a drain does not wait for a handler's promise",
    breaks: 'the request ends before the release',
    patches: [served(' || this.#pending > 0', '')],
    by: drain('a handler that goes on after its response'),
  },
  {
    number: 1809,
    name: 'a drain does not wait for an accepted request',
    breaks: 'a promise is kept',
    patches: [served('this.#accepted.size > 0 || ', '')],
    by: drain('a request that it has promised'),
  },
  {
    number: 1810,
    name: 'a leader takes new requests during its drain',
    breaks: 'new requests go to the next leader',
    patches: [served('return !this.leadership.signal.aborted;', 'return true;')],
    by: drain('takes no new request'),
  },
  {
    number: 1811,
    name: "a handler's signal aborts at the start of the drain",
    breaks: 'the signal outlasts the start of the drain',
    patches: [served('state, signal, stopping }', 'state, signal: stopping, stopping }')],
    by: drain('has a limit'),
  },
  {
    number: 1812,
    name: "a handler's signal does not abort when its request is cut off",
    breaks: 'the signal aborts before the release',
    patches: [served('this.#cutOff.abort(leadership.signal.reason);', '')],
    by: drain('has a limit'),
  },
  {
    number: 1813,
    name: 'an acceptance is ended at once, so a server that closes cuts its connection',
    breaks: 'no request fails',
    patches: [served('.flushHeaders();', '.end();')],
    by: drain('both together'),
  },
  {
    number: 1814,
    name: 'a drain does not wait until a response has been sent',
    breaks: 'the response is sent before the release',
    patches: [served('!res.destroyed || ', '')],
    by: drain('a response that a slow client'),
  },
];
