/** The commands that show a job's status and its logs, and the stack outputs that print them. */
import { Annotations, CfnOutput, type CfnResource, Stack } from 'aws-cdk-lib/core';
import { Construct, type IConstruct } from 'constructs';

/** The names by which an operator finds a job. */
export interface JobNames {
  readonly job: string;
  readonly tableName: string;
  readonly logGroupName: string;
  readonly region: string;
}

/** CloudFormation's quota for one stack. */
const MAX_OUTPUTS = 200;

export const statusCommand = ({ job, tableName, region }: JobNames): string =>
  `tenure job status ${job} --table ${tableName} --region ${region}`;

/**
 * Adds the outputs, and takes them back at synthesis if they would fail the deployment. Only then are the exports known.
 * @param resource the job's function. An output must not refer to a resource that a condition may leave out
 * @param containerLogs the log group of the job's container
 */
export function outputCommands(job: Construct, resource: CfnResource, names: JobNames, containerLogs?: string): void {
  const scope = new Construct(job, 'Commands');
  const tail = (group: string) => `aws logs tail ${group} --since 1d --follow --region ${names.region}`;
  const commands = {
    Status: `npx --no-install ${statusCommand(names)}`,
    Logs: tail(names.logGroupName),
    ...(containerLogs && { ContainerLogs: tail(containerLogs) }),
  };
  let outputs = Object.entries(commands).flatMap(([id, value]) => outputToTop(scope, id, value));
  job.node.addValidation({
    validate: () => {
      const stacks = [...new Set(outputs.map(({ stack }) => stack))];
      const resources = [resource, ...stacks.map(({ nestedStackResource }) => nestedStackResource)];
      if (!stacks.some(isOverQuota) && !resources.some((one) => one?.cfnOptions.condition)) return [];
      for (const { node } of outputs) node.scope!.node.tryRemoveChild(node.id);
      outputs = [];
      Annotations.of(job).addInfoV2(
        'tenure:no-command-outputs',
        `The job's commands are no outputs, because a stack would have more than ${MAX_OUTPUTS}, or the job has a ` +
          'condition. The description of each of its alarms names its table and its log group.',
      );
      return [];
    },
  });
}

/** `cdk deploy` prints only the outputs of the outermost stack, so each parent of a nested stack repeats the output. */
function outputToTop(scope: Construct, id: string, value: string): CfnOutput[] {
  const output = new CfnOutput(scope, id, { value });
  const { nestedStackResource, node } = output.stack;
  if (nestedStackResource === undefined) return [output];
  const passed = nestedStackResource.getAtt(`Outputs.${output.logicalId}`).toString();
  return [output, ...outputToTop(nestedStackResource, output.node.path.slice(node.path.length + 1), passed)];
}

function isOverQuota(stack: Stack): boolean {
  const isOwnOutput = (one: IConstruct) => one instanceof CfnOutput && Stack.of(one) === stack;
  return stack.node.findAll().filter(isOwnOutput).length > MAX_OUTPUTS;
}
