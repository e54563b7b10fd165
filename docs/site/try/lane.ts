/** The timeline of one candidate: a bar for each term, and a mark for each rejected write. */
import type { TestCandidate } from '../../../lib/testing/index.js';

const SVG = 'http://www.w3.org/2000/svg';
const [WIDTH, HEIGHT] = [600, 34];

interface Bar {
  readonly term: number;
  readonly from: number;
  to: number | undefined;
}

export class Lane {
  readonly element = document.createElement('div');
  readonly buttons = document.createElement('span');
  readonly id: string;
  readonly #picture = document.createElementNS(SVG, 'svg');
  readonly #bars: Bar[] = [];
  readonly #rejectedAt: number[] = [];
  readonly #faults = new Set<string>();
  readonly #now: () => number;
  readonly #shownMs: number;
  readonly #label = document.createElement('span');

  constructor({ id, election }: TestCandidate, now: () => number, shownMs: number) {
    this.id = id;
    this.#now = now;
    this.#shownMs = shownMs;
    this.element.className = 'lane';
    this.element.dataset.id = id;
    this.#picture.setAttribute('viewBox', `0 0 ${WIDTH} ${HEIGHT}`);
    this.#picture.setAttribute('role', 'img');
    this.element.append(this.#label, this.#picture, this.buttons);
    election.on('elected', ({ term }) => this.#bars.push({ term, from: now(), to: undefined }));
    election.on('lost', () => {
      if (this.#bars.at(-1)) this.#bars.at(-1)!.to ??= now();
    });
  }

  /** Whether the candidate is working. A killed or paused process is not, even if it believes that it leads. */
  get leads(): boolean {
    const bar = this.#bars.at(-1);
    return bar !== undefined && bar.to === undefined && !this.#faults.has('Kill') && !this.#faults.has('Pause');
  }

  get term(): number {
    return this.#bars.at(-1)?.term ?? 0;
  }

  markRejectedWrite(): void {
    this.#rejectedAt.push(this.#now());
  }

  /** Starts or ends a fault. A kill or pause ends the current bar, but a partitioned leader keeps working. */
  setFault(fault: string, isOn: boolean): void {
    if (isOn) this.#faults.add(fault);
    else this.#faults.delete(fault);
    const bar = this.#bars.at(-1);
    if (isOn && fault !== 'Cut off' && bar) bar.to ??= this.#now();
  }

  draw(): void {
    const state = this.leads ? '★' : { Kill: '✝', Pause: 'Ⅱ', 'Cut off': '⊘' }[[...this.#faults][0] ?? ''];
    this.#label.textContent = `${this.id} ${state ?? ''}`;
    const from = this.#now() - this.#shownMs;
    const x = (at: number) => Math.max(0, ((at - from) / this.#shownMs) * WIDTH);
    const shapes = this.#bars
      .filter(({ to }) => to === undefined || to > from)
      .flatMap(({ term, from: start, to = this.#now() }) => [
        shape('rect', { x: x(start), y: 6, width: Math.max(1, x(to) - x(start)), height: 22, rx: 4 }),
        shape('text', { x: x(start) + 6, y: 22 }, x(to) - x(start) > 50 ? `term ${term}` : ''),
      ]);
    const marks = this.#rejectedAt
      .filter((at) => at > from)
      .map((at) => shape('text', { x: x(at) - 6, y: 23, class: 'refused' }, '✕'));
    this.#picture.replaceChildren(...shapes, ...marks);
    const status = this.leads ? `leads term ${this.term}` : 'does not lead';
    this.#picture.setAttribute('aria-label', `${this.id} ${status}`);
  }
}

function shape(name: string, attributes: Record<string, string | number>, text = ''): SVGElement {
  const element = document.createElementNS(SVG, name);
  for (const [attribute, value] of Object.entries(attributes)) element.setAttribute(attribute, String(value));
  element.textContent = text;
  return element;
}
