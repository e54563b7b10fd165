/** CloudWatch Logs, and the metrics that it extracts from lines in the Embedded Metric Format (EMF). */
import type { Account } from '../account.js';

export interface LogEvent {
  readonly group: string;
  readonly at: number;
  readonly text: string;
}

type Fields = Readonly<Record<string, unknown>>;

interface Emf {
  readonly Timestamp: number;
  readonly CloudWatchMetrics: readonly { Namespace: string; Dimensions: string[][]; Metrics: { Name: string }[] }[];
}

export class Logs {
  readonly events: LogEvent[] = [];

  constructor(private readonly account: Account) {}

  write(group: string, text: string): void {
    this.events.push({ group, at: this.account.now, text });
    const json = parse(text);
    if (json?._aws !== undefined) this.#extract(json, json._aws as Emf);
  }

  /** As in CloudWatch, a metric is dropped if one of its dimensions is not a text. */
  #extract(line: Fields, { Timestamp, CloudWatchMetrics }: Emf): void {
    for (const { Namespace, Dimensions, Metrics } of CloudWatchMetrics) {
      for (const names of Dimensions.filter((set) => set.every((name) => typeof line[name] === 'string'))) {
        const dimensions = Object.fromEntries(names.map((name) => [name, line[name] as string]));
        for (const { Name } of Metrics)
          for (const value of [line[Name]].flat())
            if (typeof value === 'number') this.account.metrics.put(Namespace, Name, dimensions, value, Timestamp);
      }
    }
  }
}

function parse(text: string): Fields | undefined {
  try {
    return text.startsWith('{') ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
}
