/** Reads metrics from the logs of a module's functions, because the emulator does not extract them. */
import { isDeepStrictEqual } from 'node:util';
import { linesOf } from '../aws/logs.js';
import { type Project, resourcesOf, type State } from './project.js';

interface Directive {
  readonly Namespace: string;
  readonly Dimensions: readonly string[][];
  readonly Metrics: readonly { readonly Name: string }[];
}

export async function logOf({ cloud }: Project, group: string): Promise<string[]> {
  return (await linesOf(cloud.account, group)).flatMap(({ message }) => message.split('\n'));
}

/** The values in the namespace and dimensions that a deployed alarm watches: of its own metric, or else of `other`. */
export async function valuesFor(
  project: Project,
  state: State,
  [module, alarm]: readonly [string, string],
  other?: string,
): Promise<number[]> {
  const { attributes } = resourcesOf(state, module, 'aws_cloudwatch_metric_alarm').find(({ name }) => name === alarm)!;
  const metric = other ?? String(attributes.metric_name);
  const groups = resourcesOf(state, module, 'aws_cloudwatch_log_group').map((one) => String(one.attributes.name));
  const lines = (await Promise.all(groups.map((group) => logOf(project, group)))).flat();
  return lines
    .filter((line) => line.includes('"_aws"'))
    .flatMap((line) => {
      const values = JSON.parse(line.slice(line.indexOf('{')));
      const isSeries = (names: string[]): boolean =>
        isDeepStrictEqual(Object.fromEntries(names.map((name) => [name, values[name]])), attributes.dimensions);
      const isWatched = ({ Namespace, Dimensions, Metrics }: Directive): boolean =>
        Namespace === attributes.namespace && Dimensions.some(isSeries) && Metrics.some(({ Name }) => Name === metric);
      return values._aws.CloudWatchMetrics.some(isWatched) ? values[metric] : [];
    });
}
