/**
 * The generated pages that ship in the package: the options of elections, locks, jobs, pools and constructs. The package
 * has no API reference, so these pages must not link to it.
 */
import {
  fieldsOf,
  listTable,
  methodsOf,
  namesOf,
  paragraphsOf,
  tablesWith,
  textOf,
  without,
  wordsOf,
} from './tables.mjs';

const NOTICE = '<!-- `npm run reference` generates this page from the doc comments. Do not edit it. -->';
const CONVENTIONS = `Names that end in \`Ms\` are durations in milliseconds, and [the glossary](../elections/concepts.md#glossary) defines the terms.
Your editor shows the full description of each method, with its errors and an example.`;

/**
 * Returns the text of each page by its file name.
 * @param exportsOf takes an entry point's name, and returns a function that finds an export by its name
 */
export function manualPages(exportsOf) {
  const pages = {
    'election.md': electionPage(exportsOf('tenure')),
    'locks.md': locksPage(exportsOf('tenure/recipes')),
    'jobs.md': jobsPage(exportsOf('tenure'), exportsOf('tenure/lambda')),
    'pools.md': poolsPage(exportsOf('tenure/workforce'), exportsOf('tenure/cluster')),
    'constructs.md': constructsPage(exportsOf('tenure/cloud')),
  };
  return Object.entries(pages).map(([file, text]) => [file, `${text.replace('\n', `\n\n${NOTICE}\n`)}\n`]);
}

/** The members with these names, in this order. */
const only = (members, names) =>
  names.map((name) => {
    const member = members.find((it) => it.name === name);
    if (member === undefined) throw new Error(`${name} is gone. Remove it from scripts/reference/manual-pages.mjs.`);
    return member;
  });
const except = (members, names) => members.filter(({ name }) => !names.includes(name));

const BASIC_OPTIONS = ['name', 'tableName', 'id', 'client', 'value', 'healthCheck'];
const TIMING_OPTIONS = ['leaseMs', 'renewMs', 'stepDownMs', 'drainMs', 'requestTimeoutMs', 'drift'];
const ORDER_OPTIONS = ['priority', 'yieldTo', 'staggerMs', 'succession', 'rosterMs'];
const FAILOVER_OPTIONS = ['guardian', 'wake', 'noticeQueueUrl'];
const LEADING_METHODS = ['run', 'close', 'fromEnvironment', 'tryRun', 'campaign'];
const WATCHING_METHODS = ['leader', 'observe', 'roster', 'on', 'off'];
const JOB_METHODS = [
  'schedule',
  'runOnce',
  'runDue',
  'jobStatus',
  'pauseJob',
  'resumeJob',
  'requestRun',
  'rerunJob',
  'dismissFirings',
  'unblockJob',
  'abandonContainer',
  'removeJob',
];

function electionPage(get) {
  const { options, fields, methods } = tablesWith({
    HealthCheck: 'options-of-healthcheck',
    WakeOptions: 'options-of-wake',
    Leadership: 'leadership',
    Fence: 'fence',
    Checkpoint: 'checkpoint',
    LeaderStatus: 'leader-status',
    CandidateState: 'states',
    LostReason: 'reasons',
  });
  const all = fieldsOf(get('ElectionOptions'));
  const calls = methodsOf(get('Election'));
  const optionsOf = (name, given) => options(fieldsOf(get(name)), given);
  const membersOf = (name) => `${fields(fieldsOf(get(name)))}\n\n${methods(methodsOf(get(name)))}`;
  return `# Election reference

This page lists the [options](#options), [methods](#methods), [events](#events) and [states](#states) of \`Election\`, which you import from \`tenure\`.
It also lists the [\`Leadership\`](#leadership) that your work receives, and the [reasons](#reasons) for which a term ends.
To learn how to use them, read [the guide](../elections/guide.md).

${CONVENTIONS}

## Options

Pass these to \`new Election(options)\`. Only \`name\` and \`tableName\` are required.

${options(only(all, BASIC_OPTIONS))}

### Timings

The defaults of \`renewMs\`, \`stepDownMs\` and \`requestTimeoutMs\` follow \`leaseMs\`, so you can change the lease alone.

${options(only(all, TIMING_OPTIONS))}

### Who leads next

${options(only(all, ORDER_OPTIONS))}

### Faster failover

${options(only(all, FAILOVER_OPTIONS))}

### Other options

${options(except(all, [...BASIC_OPTIONS, ...TIMING_OPTIONS, ...ORDER_OPTIONS, ...FAILOVER_OPTIONS]))}

### Options of \`healthCheck\`

${optionsOf('HealthCheck')}

### Options of \`wake\`

${optionsOf('WakeOptions')}

## Properties

${fields(fieldsOf(get('Election')))}

## Methods

The methods for scheduled jobs, such as \`schedule()\`, are in [the job reference](jobs.md#methods).

### Lead and stop

\`await using\` closes an election at the end of its block.

${methods(only(calls, LEADING_METHODS))}

#### More about \`run()\`

${paragraphsOf(textOf(only(calls, ['run'])[0]))
  .slice(1)
  .join('\n\n')}

### Watch the election

${methods(only(calls, WATCHING_METHODS))}

### Operate the election

${methods(except(calls, [...LEADING_METHODS, ...WATCHING_METHODS, ...JOB_METHODS]))}

### Options of \`run()\` and \`observe()\`

${optionsOf('UntilOptions')}

### Options of \`tryRun()\`

${optionsOf('TryOptions')}

\`tryRun()\` resolves to \`{ led: true, term, reason }\` when its term is over. If the candidate has not led, it resolves to
\`{ led: false, why, status }\`, where \`why\` is an explanation for your log and \`status\` is the last known [leader status](#leader-status).
If the work throws, \`tryRun()\` rejects with that error, unless the abort of its signal has caused it.

### Options of \`campaign()\`

${optionsOf('CampaignOptions')}

### Options of \`challenge()\`

${optionsOf('ChallengeOptions')}

### Options of \`revoke()\`

${optionsOf('Revocation')}

### Options of \`setCheckpoint()\` and \`resetCheckpoint()\`

${optionsOf('CheckpointOptions')}

## Leadership

${textOf(get('Leadership'))}

${membersOf('Leadership')}

### Fence

${textOf(get('Fence'))}

${membersOf('Fence')}

### Options of \`fence.write()\`

${optionsOf('FencedWriteOptions', { signal: { value: 'none' } })}

### Options of \`fence.stamp()\`

${optionsOf('StampOptions', { delete: { value: '`false`' } })}

### Checkpoint

${textOf(get('Checkpoint'))}

${membersOf('Checkpoint')}

The \`effects\` of a save are the writes that commit together with the checkpoint:

${fields(fieldsOf(get('CheckpointEffects')))}

## Events

Listen with \`election.on(event, listener)\`. [Error codes](errors.md) explains each \`code\` of the event \`error\`.

${fields(fieldsOf(get('ElectionEvents')), ['event', 'the listener receives', 'meaning'])}

## States

\`election.state\` has one of these values, and the event \`state\` reports each change.

${listTable('state', get('CandidateState'), wordsOf(get('CandidateState')))}

## Reasons

The event \`lost\` tells a leader why its term has ended. Other processes see the \`reason\` of the [leader status](#leader-status) instead.

${listTable('reason', get('LostReason'), wordsOf(get('LostReason')))}

## Leader status

\`leader()\`, \`observe()\` and the event \`office\` give a \`LeaderStatus\`, which names the current leader or says why there is none.
The status is a snapshot, and may be stale. Only the leader knows whether it still leads, and only a [fence](#fence) makes its writes safe.

${fields(fieldsOf(get('LeaderStatus')))}`;
}

function locksPage(get) {
  const { options, fields, methods } = tablesWith({
    FencedLease: 'the-lease',
    MultiLease: 'the-lease-of-a-multimutex',
    LockHolder: 'holders',
    OnceLease: 'the-lease-of-a-once',
    OnceStatus: 'the-status-of-a-once',
  });
  const common = fieldsOf(get('LockOptions'));
  const ownOptions = (name) => options(without(fieldsOf(get(name)), common));
  const lease = get('Lease');
  const multiLease = get('MultiLease');
  return `# Lock reference

This page lists the [options](#options) and [methods](#methods) of \`Mutex\`, \`Semaphore\`, \`ReadWriteLock\` and \`MultiMutex\`, which you import
from \`tenure/recipes\`. It also lists [the lease](#the-lease) that a holder receives, and [\`Once\`](#once). To learn how to use them, read [the guide to locks](../elections/locks.md).

${CONVENTIONS}

## Options

Pass these to the constructor of any lock, as in \`new Mutex(options)\`.

${options(common)}

### Options of a \`Semaphore\`

A \`Semaphore\` also takes:

${ownOptions('SemaphoreOptions')}

### Options of a \`MultiMutex\`

Instead of ${namesOf(without(common, fieldsOf(get('MultiMutexOptions'))))}, a \`MultiMutex\` takes:

${ownOptions('MultiMutexOptions')}

## Methods

A \`Mutex\` and a \`Semaphore\` have these methods. A \`ReadWriteLock\` has them on its properties \`readLock\` and \`writeLock\`.

${methods(methodsOf(get('Mutex')))}

### Methods of a \`MultiMutex\`

${methods(methodsOf(get('MultiMutex')))}

### Options of \`acquire()\`

${options(fieldsOf(get('AcquireOptions')))}

### Options of \`tryAcquire()\`

${options(fieldsOf(get('TryAcquireOptions')))}

### Options of \`run()\`

${options(fieldsOf(get('RunOptions')))}

## The lease

\`acquire()\` and \`tryAcquire()\` return a lease, and \`run()\` passes one to your work. Tenure renews the lease until it is released.
\`await using\` releases it at the end of its block.

The lease of a read lock lacks ${namesOf(without(fieldsOf(get('FencedLease')), fieldsOf(lease)))}. [The election reference](election.md#fence) lists the methods of a fence.

${fields(fieldsOf(get('FencedLease')))}

${methods(methodsOf(get('FencedLease')))}

### The lease of a \`MultiMutex\`

This lease has one fence for each key, and its signal aborts as soon as any key is lost.

${fields(fieldsOf(multiLease))}

${methods(methodsOf(multiLease))}

## Holders

\`holders()\` returns one of these objects for each process that holds the lock.

${fields(fieldsOf(get('LockHolder')))}

## Once

A \`Once\` [runs a piece of work once](../elections/once.md). It takes the options of a lock, except \`onBusy\`, and these:

${options(only(fieldsOf(get('OnceOptions')), ['key', 'retentionMs']))}

### Methods of a \`Once\`

${methods(methodsOf(get('Once')))}

### Options of \`once.run()\`

${options(fieldsOf(get('OnceRunOptions')))}

### The lease of a \`Once\`

${fields(fieldsOf(get('OnceLease')))}

${methods(methodsOf(get('OnceLease')))}

### The status of a \`Once\`

${fields(fieldsOf(get('OnceStatus')))}`;
}

function jobsPage(get, getFromLambda) {
  const { options, fields, methods } = tablesWith({
    JobStatus: 'job-status',
    JobRun: 'runs',
    RunOnceResult: 'the-result-of-a-call',
  });
  const onServers = fieldsOf(get('JobOptions'));
  const inLambda = fieldsOf(getFromLambda('ScheduledJobOptions'));
  const lambdaOnly = without(inLambda, onServers);
  const schedules = {
    cron: { value: '**required** without `periodMs`' },
    periodMs: { value: '**required** without `cron`' },
  };
  const first = ['cron', 'timeZone', 'periodMs'];
  const handler = get('JobHandler');
  const [, run] = handler.type.declaration.signatures[0].parameters;
  const result = get('RunOnceResult');
  const why = fieldsOf(result).find(({ name }) => name === 'why');
  return `# Job reference

This page lists the options of a scheduled job, [on servers](#options-of-schedule) and [in your own Lambda function](#options-of-scheduledjob),
and [what the job's handler receives](#what-a-handler-receives). To learn how to use them, read [the guide to jobs](../elections/jobs.md).
The CDK construct \`ScheduledJob\` is in [the construct reference](constructs.md#scheduledjob).

A **firing** is one scheduled time of a job. A **try** is one start of the handler for a firing.
${CONVENTIONS}

## Options of \`schedule()\`

Pass these to \`election.schedule(job, options)\`, with the same values on every host. \`runDue()\` takes them too.

${options([...only(onServers, first), ...except(onServers, first)], schedules)}

### Options of \`runOnce()\` and \`runDue()\`

\`runOnce()\` takes the same options except ${namesOf(without(onServers, [...fieldsOf(get('RunOnceOptions')), ...fieldsOf(get('CronRunOnceOptions'))]))}. \`runOnce()\` and \`runDue()\` also take:

${options(only(fieldsOf(get('RunOnceOptions')), ['at']))}

## Options of \`scheduledJob()\`

\`scheduledJob(election, job, options)\`, which you import from \`tenure/lambda\`, creates a Lambda handler.
It takes ${namesOf(without(inLambda, lambdaOnly))} as [above](#options-of-schedule), and also:

${options(lambdaOnly, { minTryMs: { value: 'a share of the invocation, by the rules in the doc comment of `scheduledJob()`' } })}

## What a handler receives

Tenure calls your job as \`job(leadership, run)\`. The job must stop when \`leadership.signal\` aborts.
[The election reference](election.md#leadership) lists the members of \`leadership\`. \`run\` has these properties:

${listTable(
  'property',
  handler,
  fieldsOf(run).map(({ name }) => name),
)}

## Methods

These are methods of [\`Election\`](election.md). Use one election for each job.

${methods(only(methodsOf(get('Election')), JOB_METHODS))}

## The result of a call

\`runOnce()\`, \`runDue()\` and the handler from \`scheduledJob()\` resolve to \`{ ran: true, period, term }\` if this call has completed the job.
Otherwise they resolve to \`{ ran: false, period, why }\`.

${listTable('`why`', result, wordsOf(why))}

## Job status

\`jobStatus()\` returns this object. Names that end in \`At\` or \`Until\` are times in epoch milliseconds.

${fields(fieldsOf(get('JobStatus')))}

### Runs

Each element of \`runs\` describes one try, or a series of missed firings.

${fields(fieldsOf(get('JobRun')))}`;
}

const NONE = { value: 'none' };

function poolsPage(get, getFromCluster) {
  const { options, fields, methods } = tablesWith({ BackoffOptions: 'backoff', TaskResult: 'a-result' });
  return `# Pool reference

This page lists the options and methods of a \`Workforce\`, which you import from \`tenure/workforce\`, and of its [\`Cluster\`](#the-cluster).
To learn how to use them, read [the guide to tasks](../tasks/guide.md).

${CONVENTIONS}

## Options

Pass these to \`new Workforce(options)\`.

${options(fieldsOf(get('WorkforceOptions')))}

## Methods

${methods(methodsOf(get('Workforce')))}

### Options of \`submit()\`

${options(fieldsOf(get('SubmitOptions')), { traceparent: NONE, tracestate: NONE })}

### Backoff

${options(fieldsOf(get('BackoffOptions')))}

### Options of \`work()\`

${options(fieldsOf(get('WorkOptions')))}

## A task

A handler receives this object.

${fields(fieldsOf(get('Task')))}

## A result

${fields(fieldsOf(get('TaskResult')))}

## A lane

The function of \`own()\` receives this object. [Shards](../tasks/shards.md) shows how to use it.

${fields(fieldsOf(get('OwnedLane')))}

It also has these methods.

${methods(methodsOf(get('OwnedLane')))}

### Options of \`own()\`

${options(fieldsOf(get('OwnOptions')))}

### Methods of \`pool.lane()\`

${methods(methodsOf(get('LaneOperator')))}

## The cluster

Import \`Cluster\` from \`tenure/cluster\`, and pass these to \`new Cluster(options)\`.

${options(fieldsOf(getFromCluster('ClusterOptions')))}

### Methods of a \`Cluster\`

${methods(methodsOf(getFromCluster('Cluster')))}

### Options of \`join()\`

${options(fieldsOf(getFromCluster('JoinOptions')), { address: NONE, zone: NONE, metadata: NONE })}`;
}

function constructsPage(get) {
  const { options, methods } = tablesWith({
    CandidateSettings: 'one-candidate',
    Work: 'your-module-as-the-work',
    MultiRegion: 'several-regions',
    MonitoringOptions: 'monitoring-of-an-election',
    JobMonitoringOptions: 'monitoring-of-a-job',
  });
  const shared = fieldsOf(get('FunctionSettings'));
  const optionsOf = (name, given) => options(without(fieldsOf(get(name)), shared), given);
  const alsoShared = 'The construct also takes [the settings of functions](#settings-of-functions).';
  const candidate = fieldsOf(get('CandidateSettings'));
  const ownOfCandidate = without(candidate, fieldsOf(get('ServerlessElectionProps')));
  const container = fieldsOf(get('ContainerWork'));
  const family = fieldsOf(get('ContainerFamilyWork'));
  const work =
    '[a module](#your-module-as-the-work), [a container](#a-container-as-the-work) or [a function](#a-function-as-the-work)';
  return `# Construct reference

This page lists the props of the main CDK constructs, which you import from \`tenure/cloud\`. Create each as \`new Construct(scope, id, props)\`.
To learn how to use them, read [Deploying an election](../elections/deploy.md). [Cells](../cells/deploy.md) have a page of their own.

| construct | deploys |
| --- | --- |
| [\`ServerlessElection\`](#serverlesselection) | an election, with its table, Lambda candidates, events and alarms |
| [\`ScheduledJob\`](#scheduledjob) | a job that runs on a schedule, with its alarms |
| [\`JobAlarms\`](#jobalarms) | the alarms of a job that your own hosts run |
| [\`OnceAlarms\`](#oncealarms) | the alarm for the unknown outcomes of a \`Once\` |
| [\`LeaseTable\`](#leasetable) | only the table, which elections, jobs and locks can share |
| [\`LeaseApi\`](#leaseapi) | the HTTP API, for candidates and lock holders in other languages |
| [\`TenureCluster\`](#tenurecluster) | a cluster, for membership and pools of workers |

${CONVENTIONS}

## ServerlessElection

Only \`election\` is required. ${alsoShared}

${optionsOf('ServerlessElectionProps')}

### One candidate

An element of \`candidates\` can override ${namesOf(without(candidate, ownOfCandidate))}. It also takes:

${options(ownOfCandidate)}

### Your module as the work

The \`work\` of an election or of a job names a module, which the construct bundles into a function.

${optionsOf('Work')}

### Monitoring of an election

These are the settings of \`monitoring\`. [Monitoring](monitoring.md) describes the alarms.

${optionsOf('MonitoringOptions')}

### Methods of an election

${methods(methodsOf(get('ServerlessElection')))}

### Options of \`connect()\`

${optionsOf('ConnectOptions')}

## ScheduledJob

\`job\`, \`work\` and \`schedule\` are required. ${alsoShared}

${optionsOf('ScheduledJobProps', { work: { type: work }, schedule: { type: '`string`, `Duration` or a schedule of the CDK' } })}

### A container as the work

${textOf(get('ContainerWork'))}

${options(container)}

For a task definition that is registered outside this app, for example by CI, pass these instead of \`taskDefinition\`:

${options(without(family, container))}

### A function as the work

${textOf(get('FunctionWork'))}

${optionsOf('FunctionWork')}

### Monitoring of a job

${optionsOf('JobMonitoringOptions')}

## JobAlarms

\`job\` and \`table\` are required. ${alsoShared}

${optionsOf('JobAlarmsProps')}

## OnceAlarms

\`name\` and \`table\` are required. ${alsoShared}

${optionsOf('OnceAlarmsProps')}

${methods(methodsOf(get('OnceAlarms')))}

## LeaseTable

${textOf(get('LeaseTable'))}

${optionsOf('LeaseTableProps')}

### Several Regions

These are the settings of \`multiRegion\`, for a table or an election.

${optionsOf('MultiRegion')}

### Methods of a table

${methods(methodsOf(get('LeaseTable')))}

## LeaseApi

This construct serves [the HTTP API](http.md). ${alsoShared}

${optionsOf('LeaseApiProps', { elections: { value: '**required** without `locks` or `once`' } })}

### Methods of an API

${methods(methodsOf(get('LeaseApi')))}

## TenureCluster

Only \`cluster\` is required. ${alsoShared}

${optionsOf('TenureClusterProps')}

### Options of a cluster's or a pool's \`connect()\`

${optionsOf('MemberConnectOptions')}

## Settings of functions

Every construct above except \`LeaseTable\` takes these props, and applies them to the functions that it creates.

${options(shared)}`;
}
