/** Records the requests to an engine, and sends them to another one as fast as their order allows. */
import { once } from 'node:events';
import { Agent, createServer, type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

/** Requests that overlapped may be applied in another order, so a few can get another status. */
const MAX_DIFFERENT_SHARE = 0.01;

interface Request {
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  /** The indexes of the requests that were answered since the previous one arrived. This one may depend on them. */
  readonly after: readonly number[];
  status?: number;
}

export interface Recording {
  readonly requests: Request[];
  /** The number of requests at each boundary of the measured runs. */
  readonly marks: number[];
}

/** A proxy in front of an engine. */
export class Recorder {
  readonly recording: Recording = { requests: [], marks: [] };
  readonly #agent = new Agent({ keepAlive: true });
  readonly #answered: number[] = [];
  readonly #server = createServer((incoming, outgoing) => {
    this.#forward(incoming).then(
      ({ status, headers, body }) => outgoing.writeHead(status, headers).end(body),
      () => outgoing.destroy(),
    );
  });

  private constructor(private readonly engine: string) {}

  static async start(engine: string): Promise<Recorder> {
    const recorder = new Recorder(engine);
    await once(recorder.#server.listen(0, '127.0.0.1'), 'listening');
    return recorder;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  mark(): void {
    this.recording.marks.push(this.recording.requests.length);
  }

  stop(): void {
    this.#server.close().closeAllConnections();
    this.#agent.destroy();
  }

  async #forward(incoming: IncomingMessage): Promise<Reply> {
    const body = await buffer(incoming);
    const { host: _, ...headers } = incoming.headers;
    const recorded: Request = { headers, body, after: this.#answered.splice(0) };
    const index = this.recording.requests.push(recorded) - 1;
    const reply = await send(this.engine, this.#agent, recorded);
    recorded.status = reply.status;
    this.#answered.push(index);
    return reply;
  }
}

/** Returns the time of each measured run. A request waits only for those that had been answered when it was recorded. */
export async function replay({ requests, marks }: Recording, engine: string): Promise<number[]> {
  const agent = new Agent({ keepAlive: true });
  const statuses: Promise<number>[] = [];
  const marksMs: number[] = [];
  for (const recorded of requests.slice(0, marks.at(-1))) {
    await Promise.all(recorded.after.map((index) => statuses[index]));
    if (marks.includes(statuses.length)) marksMs.push(performance.now());
    statuses.push(send(engine, agent, recorded).then((reply) => reply.status));
  }
  const different = (await Promise.all(statuses)).filter((status, index) => status !== requests[index]!.status).length;
  marksMs.push(performance.now());
  agent.destroy();
  if (different > MAX_DIFFERENT_SHARE * statuses.length)
    throw new Error(`${different} of ${statuses.length} replayed requests got another status than in the recording.`);
  return marksMs.slice(1).map((endMs, run) => endMs - marksMs[run]!);
}

interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

async function send(engine: string, agent: Agent, { headers, body }: Request): Promise<Reply> {
  const sent = request(engine, { method: 'POST', headers, agent }).end(body);
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  return { status: response.statusCode!, headers: response.headers, body: await buffer(response) };
}
