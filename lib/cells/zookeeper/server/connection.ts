/**
 * One client connection: its handshake, then its requests. A write goes from `#dispatch` through `#write` to
 * `cell.write`, whose callback runs when the entry is applied and sends the response with `#respond`.
 */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { show } from '../../../base/errors.js';
import type { Outcome, SessionHandle } from '../../cell/types.js';
import { isQueueBusy, isQueueFull } from '../../gateway/limits.js';
import { runAtOnce, runInSlices, type Sliced } from '../../gateway/slices.js';
import type {
  AclEntry,
  Identity,
  Multi,
  MultiResult,
  Query,
  QueryResult,
  Result,
  Stat,
  TreeOperation,
} from '../machine/types.js';
import { ERROR, type ErrorName, LimitError, OPERATION, RequestError } from '../wire/codes.js';
import { JuteReader, JuteWriter, MalformedPacket } from '../wire/jute.js';
import { authenticated, describeClient, plainAddress } from './authentication.js';
import { type ClientPeer, type LastResponse, type ServerContext, Traffic } from './context.js';
import { answerWord } from './four-letter-words.js';
import { type ConnectRequest, connectResponse, readConnect } from './handshake.js';
import { PacketSocket, type Packets, pausing, type Receiver } from './packet-socket.js';
import { isLightRead, isLongRead, READS, type Read, type ReadClient, SLICE_BYTES } from './reads.js';
import { RequestOrder } from './request-order.js';
import { reportOldCell, SaslLogin, type SaslStep } from './sasl.js';
import { inOrder, type Notifications, setWatches } from './watches.js';
import { checkWrite } from './write-limits.js';
import { isWrite, readWrite } from './writes.js';

/** Backpressure: a connection is not read while this many of its requests are in flight. */
const MAX_OUTSTANDING = 100;
/** The same limit for their total size, because all of them are held in memory. */
const MAX_OUTSTANDING_BYTES = 1 << 20;
/** A request up to this size is cheap to decode. */
const LIGHT_BYTES = 32 << 10;

/** The xid and the opcode. */
const HEADER_BYTES = 8;
const operationOf = (packet: Buffer): number => (packet.length < HEADER_BYTES ? 0 : packet.readInt32BE(4));

const SET_WATCHES: readonly number[] = [OPERATION.setWatches, OPERATION.setWatches2];

/** Bypasses ACL checks. */
const SUPERUSER: readonly Identity[] = [{ scheme: 'super', id: '' }];

const NOT_IN_ACL = 'the ACL does not allow it';

/** Writes the body of a response. */
type Write = (reply: JuteWriter) => ReturnType<Read>;

interface Header {
  readonly xid: number;
  readonly operation: number;
  /** The request's share of the in-flight byte budget. */
  readonly bytes: number;
  /** On the monotonic clock. */
  readonly receivedAtMs: number;
}

export class Connection implements ReadClient, ClientPeer, Receiver {
  readonly traffic = new Traffic();
  readonly last: LastResponse = { operation: undefined, xid: 0, zxid: 0, sentAtMs: 0, tookMs: 0 };
  readonly address: string;
  readonly openedAt: number;
  session = 0;
  timeoutMs = 0;
  identities: readonly Identity[];

  readonly #context: ServerContext;
  readonly #socket: PacketSocket;
  readonly #sasl: SaslLogin;
  readonly #order = new RequestOrder();
  #outstandingBytes = 0;
  /** While a SASL token waits for its answer, later requests wait too: they depend on its identities. */
  #isLoggingIn = false;
  #isNewSession = false;
  #phase: 'new' | 'opening' | 'open' | 'closed' = 'new';

  constructor(socket: Socket, context: ServerContext) {
    this.#context = context;
    this.openedAt = context.clock.now().wall;
    const ip = plainAddress(socket.remoteAddress);
    this.address = `${ip}:${socket.remotePort}`;
    this.identities = [{ scheme: 'ip', id: ip }];
    this.#sasl = new SaslLogin(context, ip);
    this.#socket = new PacketSocket(socket, context, this);
  }

  get watches() {
    return this.#context.watches;
  }

  get outstanding(): number {
    return this.#order.length;
  }

  get isHeldBack(): boolean {
    return this.#socket.isHeldBack;
  }

  get cache() {
    return this.#context.cache;
  }

  accepts(packet: Buffer): boolean {
    if (this.#phase !== 'open') return this.#phase === 'new';
    if (this.#isLoggingIn) return false;
    if (this.#order.length === 0) return true;
    if (this.#order.length >= MAX_OUTSTANDING || this.#outstandingBytes >= MAX_OUTSTANDING_BYTES) return false;
    const operation = operationOf(packet);
    if (isWrite(operation)) return !isQueueBusy(this.#context.cell, this.session, packet.length);
    // A read behind a write runs while the log is applied, outside the scheduler's budget, so only a cheap one may
    // queue there. A large write may be about to make its node large.
    return this.#outstandingBytes <= LIGHT_BYTES && this.isLight(packet);
  }

  isLight(packet: Buffer): boolean {
    if (packet.length > LIGHT_BYTES) return false;
    if (this.#phase === 'new') return true;
    return this.#judge(packet, isLightRead) ?? true;
  }

  isLong(packet: Buffer): boolean {
    return this.#phase === 'open' && this.#judge(packet, isLongRead) === true;
  }

  /** Undefined for a malformed packet. */
  #judge(packet: Buffer, test: typeof isLightRead): boolean | undefined {
    try {
      return test(operationOf(packet), new JuteReader(packet.subarray(HEADER_BYTES)), this);
    } catch (error) {
      if (!(error instanceof MalformedPacket)) throw error;
      return undefined;
    }
  }

  query(query: Query): QueryResult {
    const { machine, cell } = this.#context;
    const found = machine.read(cell.state, query, this.identities);
    if (found.error === 'NOAUTH' && 'path' in query) this.#logDenial(`a read of ${show(query.path)}`, NOT_IN_ACL);
    if (found.error !== undefined) throw new RequestError(found.error);
    return found;
  }

  statOf(path: string): Stat | undefined {
    return this.#queryAsSuperuser({ get: 'stat', path })?.stat;
  }

  aclOf(path: string): readonly AclEntry[] | undefined {
    return this.#queryAsSuperuser({ get: 'acl', path })?.acl;
  }

  #queryAsSuperuser(query: Query): QueryResult | undefined {
    const { machine, cell } = this.#context;
    const found = machine.read(cell.state, query, SUPERUSER);
    return found.error === undefined ? found : undefined;
  }

  notify(notifications: Notifications): void {
    if (this.#phase === 'open') this.#socket.notify(notifications);
  }

  *encode(notifications: Notifications): Packets {
    for (const notification of yield* pausing(inOrder(notifications))) {
      const maySee = this.#context.machine.maySee(notification.event, this.identities);
      if (maySee) this.#countSent();
      yield maySee ? notification.packet : undefined;
    }
  }

  /** Drops the connection. The session survives if the client reconnects to any gateway in time. */
  hangUp(): void {
    this.#socket.destroy();
    this.closed();
  }

  closed(): void {
    if (this.#phase === 'closed') return;
    this.#phase = 'closed';
    this.#order.clear();
    const removal = this.watches.removeAll(this);
    if (!removal.next().done) runInSlices(this.#context.scheduler, removal).catch(this.#context.report);
    this.#context.leave(this);
  }

  /** The first four bytes of a connection may be a four-letter command instead of a length. */
  onBadLength(length: number): void {
    const answer = this.#phase === 'new' ? answerWord(length, this.#context) : undefined;
    if (answer === undefined) {
      const why = `it announced a request of ${length} bytes, and jute.maxbuffer is ${this.#context.settings.maxPacketBytes}`;
      this.#context.warn('requestSize', `Disconnected ${this.address}: ${why}.`);
      return void this.hangUp();
    }
    this.#socket.continueInSlices(this.#endWith(answer));
  }

  *#endWith(answer: Sliced<string>): Sliced<void> {
    this.#socket.end(yield* answer);
    this.closed();
  }

  onPacket(bytes: Buffer): void {
    this.traffic.received++;
    this.#context.traffic.received++;
    const packet = new JuteReader(bytes);
    try {
      if (this.#phase === 'new') return void this.#open(readConnect(packet));
      const receivedAtMs = this.#context.clock.now().mono;
      const header: Header = { xid: packet.int(), operation: packet.int(), bytes: bytes.length, receivedAtMs };
      this.#outstandingBytes += header.bytes;
      // An expiring session gets no response. Its client learns the outcome by reconnecting.
      if (this.#context.cell.keepAlive(this.session)) this.#dispatch(header, packet);
      else this.hangUp();
    } catch (error) {
      if (!(error instanceof MalformedPacket)) throw error;
      this.hangUp();
    }
  }

  #open(request: ConnectRequest): void {
    const { cell, settings } = this.#context;
    // Otherwise all the connection attempts made during an outage would be queued, and would run after it.
    if (!cell.isServing) return void this.hangUp();
    const isNew = request.session === 0;
    const password = isNew ? randomBytes(16) : request.password;
    const ttlMs = Math.min(Math.max(request.timeoutMs, settings.minSessionTimeoutMs), settings.maxSessionTimeoutMs);
    const onOpened = (outcome: Outcome<SessionHandle>) => this.#opened(request, password, outcome);
    this.#phase = 'opening';
    this.#isNewSession = isNew;
    if (isNew) cell.openSession(ttlMs, password, onOpened, this.address);
    else cell.attachSession(request.session, ttlMs, password, onOpened, this.address);
  }

  #opened(request: ConnectRequest, password: Uint8Array, outcome: Outcome<SessionHandle>): void {
    if (this.#phase !== 'opening') return;
    if (!outcome.ok) {
      this.#socket.end(connectResponse(request));
      return void this.closed();
    }
    // Every acknowledged write is applied here by now, so a higher zxid comes from a different history.
    if (request.lastZxid > outcome.index) return void this.hangUp();
    const { id, ttlMs } = outcome.value;
    this.session = id;
    this.timeoutMs = ttlMs;
    this.#phase = 'open';
    this.last.zxid = outcome.index;
    this.last.sentAtMs = this.#context.clock.now().mono;
    this.#socket.keepOpen();
    this.#context.enter(this);
    this.#send([connectResponse(request, { id, ttlMs, password })]);
  }

  #dispatch(header: Header, packet: JuteReader): void {
    const { operation } = header;
    try {
      const read = READS[operation];
      if (operation === OPERATION.auth) this.#authenticate(header, packet);
      else if (operation === OPERATION.sasl) this.#logIn(header, packet);
      else if (this.#sasl.isMissing) this.#refuseWithoutLogin(header);
      else if (SET_WATCHES.includes(operation) && header.bytes > LIGHT_BYTES)
        this.#socket.continueInSlices(this.#setWatches(header, packet));
      else if (read !== undefined) this.#read(header, (reply) => read(packet, this, reply));
      else if (isWrite(operation)) this.#write(header, packet);
      else if (operation === OPERATION.sync) this.#sync(header, packet.text());
      else if (operation === OPERATION.closeSession) this.#close(header);
      else this.#order.read(() => this.#refuse(header, 'UNIMPLEMENTED'));
    } catch (error) {
      this.#fail(header, error);
    }
  }

  /** So large a request is accepted only when no other is in flight. */
  *#setWatches(header: Header, packet: JuteReader): Sliced<void> {
    try {
      yield* setWatches(packet, this, header.operation === OPERATION.setWatches2);
      this.#read(header, () => {});
    } catch (error) {
      this.#fail(header, error);
    }
  }

  #fail(header: Header, error: unknown): void {
    this.#read(header, () => {
      throw error;
    });
  }

  #read(header: Header, write: Write): void {
    this.#order.read(() => this.#respondToRead(header, write));
  }

  #respondToRead(header: Header, write: Write): void {
    const { cell } = this.#context;
    if (cell.isServing && this.#socket.isOpen) this.#respond(header, cell.index, write);
    else this.hangUp();
  }

  #write(header: Header, packet: JuteReader): void {
    const { command, encode } = readWrite(header.operation, packet);
    reportOldCell(this.#context, command);
    checkWrite(command, this.identities);
    const { cell } = this.#context;
    if (isQueueFull(cell, this.session, header.bytes)) {
      const why = `${cell.queuedBytes} bytes already wait for the log, which takes about 1 MB a second. Write less`;
      throw new LimitError('OPERATIONTIMEOUT', 'queuedBytes', why);
    }
    this.#order.write((done) =>
      cell.write(this.session, { ...command, as: this.identities }, (outcome) => {
        if (!outcome.ok) return void this.hangUp();
        this.#logIfDenied(command, outcome.value);
        done(() => this.#respond(header, outcome.index, (reply) => void encode(reply, outcome.value)));
      }),
    );
  }

  #logIfDenied(command: TreeOperation | Multi, result: Result): void {
    if (command.do === 'multi') {
      const { results } = result as MultiResult;
      for (const [at, part] of results.entries()) this.#logIfDenied(command.operations[at]!, part);
    } else if ('error' in result && result.error === 'NOAUTH')
      this.#logDenial(`the operation ${command.do} on ${show(command.path)}`, NOT_IN_ACL);
  }

  #logDenial(what: string, why: string): void {
    this.#context.logDenial?.({ from: this.address, who: describeClient(this.identities), what, why });
  }

  #sync(header: Header, path: string): void {
    this.#order.sync((done) =>
      this.#context.cell.sync(() => done(() => this.#respondToRead(header, (reply) => void reply.text(path)))),
    );
  }

  #close(header: Header): void {
    this.#order.write((done) =>
      this.#context.cell.endSession(this.session, (outcome) => {
        if (!outcome.ok) return void this.hangUp();
        done(() => {
          this.#respond(header, outcome.index, () => {});
          this.#end();
        });
      }),
    );
  }

  /** As in ZooKeeper, the response overtakes those of earlier requests. */
  #authenticate(header: Header, packet: JuteReader): void {
    packet.int(); // The auth type, which is unused.
    const scheme = packet.text();
    const credentials = packet.bytes() ?? new Uint8Array();
    const identities = authenticated(this.identities, scheme, credentials, this.#context.settings.superDigest);
    if (identities === undefined) {
      const why = scheme === 'digest' ? 'the connection has too many identities' : 'its scheme is not digest or ip';
      this.#logDenial('an auth request', why);
      return void this.#refuse(header, 'AUTHFAILED');
    }
    this.identities = identities;
    this.#respond(header, 0, () => {});
  }

  /** Answers one token of a SASL login. As with `auth`, the response overtakes those of earlier requests. */
  #logIn(header: Header, packet: JuteReader): void {
    const token = (packet.isAtEnd ? undefined : packet.bytes()) ?? new Uint8Array();
    this.#isLoggingIn = true;
    // A client gives up after two thirds of its timeout. It then resumes its session, and must hear the refusal at once.
    const maxDelayMs = this.#isNewSession ? this.timeoutMs / 2 : 0;
    void this.#sasl
      .step(token, maxDelayMs)
      .catch((error: unknown) => void this.#context.report(error))
      .then((step) => this.#answerLogin(header, step));
  }

  #answerLogin(header: Header, step: SaslStep | 'limited' | undefined): void {
    this.#isLoggingIn = false;
    // Its password may be right. After AUTHFAILED, a client would give up its session for good.
    if (step === 'limited') return void this.hangUp();
    if (step === undefined) {
      const error = this.#sasl.isMissing ? ERROR.SESSIONCLOSEDREQUIRESASLAUTH : ERROR.AUTHFAILED;
      // The Java client ignores the error code, and recognises a failure only by the null token.
      this.#send(new JuteWriter().int(header.xid).long(0).int(error).int(-1).parts());
      return void this.#end();
    }
    if (step.identities !== undefined) this.identities = [...this.identities, ...step.identities];
    this.#respond(header, 0, (reply) => void reply.bytes(step.token));
  }

  #refuseWithoutLogin(header: Header): void {
    this.#logDenial('a request', 'this gateway requires a SASL login');
    this.#refuse(header, 'SESSIONCLOSEDREQUIRESASLAUTH');
  }

  /** Responds with an error and closes the connection. */
  #refuse(header: Header, code: ErrorName): void {
    this.#respond(header, 0, () => {
      throw new RequestError(code);
    });
    this.#end();
  }

  #respond(header: Header, zxid: number, write: Write): void {
    const startReply = (error: number) => new JuteWriter().int(header.xid).long(zxid).int(error);
    const refusal = (error: unknown) => startReply(ERROR[this.#codeOf(error)]);
    this.last.zxid = zxid;
    let reply = startReply(0);
    try {
      const rest = write(reply);
      const work = rest?.write(reply);
      if (work !== undefined && rest!.size > SLICE_BYTES)
        return void this.#sendInSlices(this.#finish(header, reply, work, refusal), rest!.size);
      if (work !== undefined) runAtOnce(work);
    } catch (error) {
      reply = refusal(error);
    }
    this.#send(this.#answered(header, reply));
  }

  *#finish(
    header: Header,
    reply: JuteWriter,
    work: Sliced<void>,
    refusal: (error: unknown) => JuteWriter,
  ): Sliced<Buffer[]> {
    try {
      yield* work;
    } catch (error) {
      return this.#answered(header, refusal(error));
    }
    return this.#answered(header, reply);
  }

  #answered({ xid, operation, bytes, receivedAtMs }: Header, reply: JuteWriter): Buffer[] {
    this.#outstandingBytes -= bytes;
    const { last } = this;
    last.operation = operation;
    if (xid >= 0) last.xid = xid;
    last.sentAtMs = this.#context.clock.now().mono;
    const tookMs = last.sentAtMs - receivedAtMs;
    last.tookMs = tookMs;
    this.traffic.answered(tookMs);
    this.#context.traffic.answered(tookMs);
    return reply.parts();
  }

  #codeOf(error: unknown): ErrorName {
    if (error instanceof LimitError)
      this.#context.warn(error.limit, `Refused a request of ${this.address}: ${error.message}.`);
    if (error instanceof RequestError) return error.code;
    if (error instanceof MalformedPacket) return 'MARSHALLINGERROR';
    this.#context.report(error);
    return 'SYSTEMERROR';
  }

  #send(parts: readonly Buffer[]): void {
    if (this.#phase !== 'open') return;
    this.#countSent();
    this.#socket.send(parts);
  }

  #sendInSlices(parts: Sliced<Buffer[]>, size: number): void {
    if (this.#phase !== 'open') return;
    this.#countSent();
    this.#socket.sendInSlices(parts, size);
  }

  #countSent(): void {
    this.traffic.sent++;
    this.#context.traffic.sent++;
  }

  #end(): void {
    this.#socket.end();
    this.closed();
  }
}
