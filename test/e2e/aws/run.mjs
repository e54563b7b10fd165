#!/usr/bin/env node
/**
 * `npm run e2e`: deploys the app with the stock CDK CLI to a local AWS emulator, then kills leaders and drops and
 * corrupts messages. It needs only Node and Python.
 *
 * With `--aws`, it checks temporary stacks in a real account instead, without Docker. That needs a Region outside
 * China, and credentials other than the root user's that last for an hour, or two if the parts run in turn. Their
 * policy is account/policy.json. An account that has never used ECS first needs its service-linked role. `--profile`
 * selects an AWS profile, and `--parts` some of these:
 * - `election`: the first leader in Lambda, a hand-over, two crashes, a third after a minute of checkpoint saves, the
 *   events, the metrics, the dashboard's queries, and that no alarm fires at the start. The minute tick would hide a
 *   broken faster path, so the watchdog and its event must end at least one of the first two crashes. The part first
 *   waits up to seven minutes for the stream's first event, because Lambda can be slow to start polling.
 * - `access`: an election and a lock through the lease API, a keyed lock in Lambda, the item that comes back with a
 *   refusal, and that `LeadingKeys` refuses other names.
 * - `job`: a job that blocks for longer than its lease, and a Python function as a job's work, which returns or raises.
 * - `ecs`: container jobs that succeed and fail, the alarm, and a job that starts a task by its family, repeats the
 *   launch with its client token, and stops the task at its timeout.
 *
 * The parts run in turn if fewer than 50 concurrent Lambda invocations are unreserved, or the quota cannot be read. The
 * closing report is safe to paste, but the output above it is not. The exit code is 1 if a check failed.
 *
 * The stacks are named `Tenure-e2e-ID-PART`, and are also removed after a failure or Ctrl-C, once the logs of a failed
 * part are saved locally. If the process is killed or its credentials expire, run it with `--id ID --remove --yes`.
 * Uploads in the bootstrap bucket, service-linked roles and three inactive task definitions stay.
 *
 * From GitHub, the workflow `aws` runs it in a fork, without stored keys:
 * 1. Bootstrap the Region, and add the identity provider `token.actions.githubusercontent.com` to IAM, with the
 *    audience `sts.amazonaws.com`.
 * 2. Create a role with that policy and a maximum session of two hours. Let it trust the provider for
 *    `sts:AssumeRoleWithWebIdentity`, only if `aud` is `sts.amazonaws.com` and `sub` is the repository's subject for
 *    the environment `aws`, such as `repo:OWNER/REPOSITORY:environment:aws`.
 * 3. Create the environment `aws`, limit it to the main branch, and store the role's ARN in its secret `AWS_ROLE_ARN`.
 * 4. Start the workflow under Actions. Without its `yes` box, it only prints the cost.
 *
 * The job's log masks only the account's id. GitHub gives a cancelled run five minutes to remove its stacks. If that
 * does not finish, run `--remove` with the id in the log.
 */
import { fileURLToPath } from 'node:url';
import { ensureInstalled } from '../../../scripts/install.mjs';

const root = fileURLToPath(new URL('../../..', import.meta.url));
try {
  await ensureInstalled(root);
} catch (error) {
  console.error(error.message);
  console.log('0 passed, 1 failed');
  process.exit(1);
}
const { register } = await import('tsx/esm/api');
register();
const { main } = await import('./main.ts');
process.exitCode = await main(process.argv.slice(2));
