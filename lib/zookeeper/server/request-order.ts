/**
 * The order of one connection: answers leave as requests came, a read sees the writes before it and none after it, and writes need not wait
 * for each other's answers.
 */

interface Request {
  /** Sends the answer. It is there once the request has been done; reads are done by it. */
  answer?: (() => void) | undefined;
  /** Has the cell do it. Undefined once that has begun. */
  begin?: (() => void) | undefined;
  readonly isSync: boolean;
}

/** Has the cell do something, and passes on how to answer as soon as that is done. */
type Begin = (done: (answer: () => void) => void) => void;

export class RequestOrder {
  #waiting: Request[] = [];
  #syncs = 0;

  get length(): number {
    return this.#waiting.length;
  }

  /** Runs when all requests before it are answered. */
  read(answer: () => void): void {
    this.#waiting.push({ answer, isSync: false });
    this.#advance();
  }

  /** Begins at once, but behind a `sync`: reads after that one must not see this write. */
  write(begin: Begin): void {
    const request = this.#add(begin, false);
    if (this.#syncs === 0) start(request);
  }

  sync(begin: Begin): void {
    this.#syncs++;
    start(this.#add(begin, true));
  }

  /** The connection has gone: nothing that waits is answered. */
  clear(): void {
    this.#waiting = [];
  }

  #add(begin: Begin, isSync: boolean): Request {
    const request: Request = {
      isSync,
      begin: () =>
        begin((answer) => {
          request.answer = answer;
          this.#advance();
        }),
    };
    this.#waiting.push(request);
    return request;
  }

  #advance(): void {
    for (let first = this.#waiting[0]; first?.answer !== undefined; first = this.#waiting[0]) {
      this.#waiting.shift();
      first.answer();
      if (first.isSync) this.#syncAnswered();
    }
  }

  #syncAnswered(): void {
    this.#syncs--;
    for (const request of [...this.#waiting]) {
      if (request.isSync) return;
      start(request);
    }
  }
}

function start(request: Request): void {
  const { begin } = request;
  request.begin = undefined;
  begin?.();
}
