/** Reads Prometheus's text format with an independent parser. */
import parse from 'parse-prometheus-text-format';

interface ParsedFamily {
  readonly name: string;
  readonly type: string;
  readonly metrics: readonly { readonly value: string; readonly labels?: Record<string, string> }[];
}

export interface Scrape {
  /** The type of each metric, in lower case. */
  readonly types: Record<string, string>;
  /** The value of the first sample that has all these labels. */
  value(name: string, labels?: Record<string, string>): number | undefined;
  /** The labels of each sample. */
  labels(name: string): Record<string, string>[];
}

export function parseMetrics(text: string): Scrape {
  const families: ParsedFamily[] = parse(text);
  // The parser merges the series of a histogram. Without the comments, it returns every sample with its labels.
  const untyped: ParsedFamily[] = parse(text.replace(/^#.*\n/gm, ''));
  const samplesOf = (name: string) => untyped.filter((one) => one.name === name).flatMap(({ metrics }) => metrics);
  return {
    types: Object.fromEntries(families.map(({ name, type }) => [name, type.toLowerCase()])),
    value(name, wanted = {}) {
      const found = samplesOf(name).find(({ labels }) => Object.entries(wanted).every(([k, v]) => labels?.[k] === v));
      return found && Number(found.value);
    },
    labels: (name) => samplesOf(name).map(({ labels = {} }) => labels),
  };
}

export const scrape = async (url: string): Promise<Scrape> => parseMetrics(await (await fetch(url)).text());
