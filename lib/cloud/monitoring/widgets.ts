/** Dashboard widgets, and their layout in rows that fill the 24 columns. */
import {
  Column,
  GRID_WIDTH,
  GraphWidget,
  type GraphWidgetProps,
  type IWidget,
  Row,
  TextWidget,
} from 'aws-cdk-lib/aws-cloudwatch';
import { labelOf } from './metrics.js';

interface Size {
  readonly width: number;
  readonly height: number;
}

/** Creates a widget of the given size. */
export type WidgetFactory = (size: Size) => IWidget;

/** A graph whose axis starts at zero, so that small changes are not exaggerated. */
export const graph =
  (title: string, props: GraphWidgetProps): WidgetFactory =>
  (size) =>
    new GraphWidget({ title, leftYAxis: { min: 0, showUnits: false }, ...props, ...size });

/** A Markdown widget. */
export const text =
  (markdown: string): WidgetFactory =>
  (size) =>
    new TextWidget({ markdown, ...size });

/** Lays out widgets side by side, with equal widths. */
export function row(height: number, factories: readonly WidgetFactory[]): Row {
  // Rounding the edges instead of the widths makes the widths add up exactly.
  const edge = (index: number): number => Math.round((GRID_WIDTH * index) / factories.length);
  return new Row(...factories.map((factory, index) => factory({ width: edge(index + 1) - edge(index), height })));
}

/** A table of metrics from lib/names. */
export type MetricTable = Readonly<Record<string, { readonly label?: string; readonly description?: string }>>;

/** Explains each metric, in two columns. */
export function legendRow(metrics: MetricTable): Row {
  const lines = Object.entries(metrics).map(
    ([name, { label, description = label }]) => `${labelOf(name)} | ${description}`,
  );
  const half = Math.ceil(lines.length / 2);
  const columns = [lines.slice(0, half), lines.slice(half)];
  return row(
    7,
    columns.map((column) => text(['Metric | Meaning', '--- | ---', ...column].join('\n'))),
  );
}

/** Rows that are rebuilt each time they are read, so that they include parts added after the dashboard was created. */
export class LazyRows implements IWidget {
  readonly width = GRID_WIDTH;
  readonly #rows: () => readonly Row[];
  #x = 0;
  #y = 0;

  constructor(rows: () => readonly Row[]) {
    this.#rows = rows;
  }

  get height(): number {
    return new Column(...this.#rows()).height;
  }

  position(x: number, y: number): void {
    this.#x = x;
    this.#y = y;
  }

  toJson(): object[] {
    const column = new Column(...this.#rows());
    column.position(this.#x, this.#y);
    return column.toJson();
  }
}
