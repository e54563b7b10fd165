/** In which order the pages of the reference tell of what is exported. What is new is given its place here. */

/** The package's entries: what is imported, the file that exports it, its page. */
export const ENTRIES = [
  {
    name: 'tenure',
    file: 'lib/index.ts',
    module: 'index',
    page: 'tenure.md',
    about: "An election, where its candidates run: `import { Election } from 'tenure'`.",
    sections: {
      'Stand for office': ['Election', 'ElectionOptions', 'HealthCheck', 'YieldTo', 'Order', 'TryOptions', 'TryResult'],
      Lead: ['Work', 'Leadership', 'Released', 'LostReason'],
      'Fence what you write': ['Fence', 'FenceCheck', 'StampableInput', 'Stamped'],
      'Know who leads': ['Office', 'Challenger', 'RosterMember', 'Revocation', 'ChallengeOptions'],
      'Events and errors': [
        'ElectionEvents',
        'EventName',
        'Listener',
        'CandidateState',
        'Operation',
        'TenureError',
        'TenureErrorCode',
        'isTenureError',
      ],
      'Table and client': ['createTable', 'leaseClientConfig', 'AnyDynamoDBClient', 'MAX_LEASE_MS'],
      'Simulations and tests': ['Effects', 'Notice', 'Post', 'RosterStore', 'Member'],
    },
  },
  {
    name: 'tenure/lambda',
    file: 'lib/serverless/index.ts',
    module: 'serverless',
    page: 'lambda.md',
    about:
      "Candidates that are Lambda functions: `import { leaderOnly } from 'tenure/lambda'`. [Functions](../functions.md) explains when to use which.",
    sections: {
      Handlers: [
        'leaderOnly',
        'LeaderHandler',
        'heartbeater',
        'HeartbeaterOptions',
        'HeartbeaterMode',
        'HeartbeaterResult',
        'Wake',
        'taskWorker',
        'TaskWorkerOptions',
        'LambdaContext',
      ],
      Events: ['LeadershipEvent'],
      Metrics: ['meter', 'MetricSink', 'METRICS', 'MetricName'],
    },
  },
  {
    name: 'tenure/cloud',
    file: 'lib/cloud/index.ts',
    module: 'cloud',
    page: 'cloud.md',
    about:
      "Constructs of the AWS CDK: `import { ServerlessElection } from 'tenure/cloud'`. How they fit together is in [deploying](../deploying.md).",
    sections: {
      'A whole election': [
        'ServerlessElection',
        'ServerlessElectionProps',
        'CandidateSettings',
        'Timings',
        'FunctionSettings',
        'Connectable',
        'MultiRegion',
      ],
      'A whole cluster': [
        'TenureCluster',
        'TenureClusterProps',
        'WorkPool',
        'LambdaWorker',
        'LambdaWorkerOptions',
        'TaskWork',
        'Registrar',
        'ClusterMonitoring',
        'ClusterMonitoringOptions',
        'ClusterAlarmName',
      ],
      'The table': ['LeaseTable', 'LeaseTableProps', 'ILeaseTable', 'ExistingTableOptions'],
      'Candidates that are functions': ['Heartbeater', 'HeartbeaterProps', 'HeartbeaterOptions', 'Mode', 'Work'],
      'What wakes and what ends': [
        'Watchdog',
        'WatchdogProps',
        'LeadershipEvents',
        'LeadershipEventsProps',
        'ReElection',
        'ReElectionProps',
        'MinuteTick',
        'MinuteTickProps',
        'CrashRelease',
        'CrashReleaseProps',
        'StandbyCounter',
        'StandbyCounterProps',
      ],
      'Other languages': ['LeaseApi', 'LeaseApiProps'],
      Monitoring: [
        'Monitoring',
        'MonitoringProps',
        'MonitoringOptions',
        'MonitoredFunctions',
        'MonitoredQueues',
        'DashboardSettings',
        'AlarmsSettings',
        'AlarmSettings',
        'AlarmName',
      ],
    },
  },
  {
    name: 'tenure/cluster',
    file: 'lib/cluster/index.ts',
    module: 'cluster',
    page: 'cluster.md',
    about:
      "Processes that know each other: `import { Cluster } from 'tenure/cluster'`. [Clusters](../cluster.md) explains what is promised.",
    sections: {
      Cluster: ['Cluster', 'ClusterOptions', 'ClusterEvents', 'ClusterEventName'],
      'Be a member': ['JoinOptions', 'MemberDetails', 'MemberStatus', 'Membership'],
      'Know the members': ['Member', 'WatchOptions', 'MemberChange', 'Change', 'LeftWhy', 'DiscoverOptions', 'Target'],
      Operate: ['Override', 'OverrideOptions'],
      'Look after each other': ['PeersReport', 'DroppedDatagrams'],
    },
  },
  {
    name: 'tenure/workforce',
    file: 'lib/workforce/index.ts',
    module: 'workforce',
    page: 'workforce.md',
    about:
      "Work that the members of a cluster share: `import { Workforce } from 'tenure/workforce'`. [Workforce](../workforce.md) explains what is promised.",
    sections: {
      Workforce: ['Workforce', 'WorkforceOptions', 'createWorkTable', 'listPools', 'LaneView'],
      'Submit tasks': ['SubmitOptions', 'Submitted', 'Priority', 'TaskResult', 'TaskState', 'WaitOptions'],
      Work: ['WorkOptions', 'Worker', 'Handler', 'Task', 'TaskFence', 'LaneWork', 'OwnedLane'],
    },
  },
  {
    name: 'tenure/recipes',
    file: 'lib/recipes/index.ts',
    module: 'recipes',
    page: 'recipes.md',
    about:
      "Locks, a barrier, and values on which processes agree: `import { Mutex } from 'tenure/recipes'`. [Recipes](../recipes.md) explains what is promised.",
    sections: {
      Locks: ['Mutex', 'Semaphore', 'SemaphoreOptions', 'ReadWriteLock', 'LockOptions', 'Lock'],
      'Hold a lease': ['AcquireOptions', 'TryAcquireOptions', 'Lease', 'FencedLease'],
      'Wait for each other': ['Barrier', 'BarrierOptions'],
      'Share a value': ['Agreement', 'Configuration', 'ConfigurationValue', 'SetOptions', 'SetResult', 'RecipeOptions'],
    },
  },
  {
    name: 'tenure/http',
    file: 'lib/http/index.ts',
    module: 'http',
    page: 'http.md',
    about:
      "The lease API over HTTP: `import { startAgent } from 'tenure/http'`. Its requests and answers are in [http](../http.md).",
    sections: {
      'An agent': ['startAgent', 'AgentOptions', 'Agent'],
      'An app of your own': ['leaseApi', 'LeaseApiOptions', 'LeaseApi', 'openApiDocument'],
    },
  },
  {
    name: 'tenure/testing',
    file: 'lib/testing/index.ts',
    module: 'testing',
    page: 'testing.md',
    about:
      "Elections in memory, for unit tests of your own code: `import { TestWorld } from 'tenure/testing'`. [Testing](../testing.md) shows how.",
    sections: {
      'A world and its candidates': ['TestWorld', 'TestWorldOptions', 'TestCandidate', 'TestOptions'],
    },
  },
];

/** The sections of an entry with what it exports; what has no place yet comes last. */
export function sectionsOf({ name, sections }, children) {
  const byName = new Map(children.map((child) => [child.name, child]));
  const placed = Object.entries(sections).map(([title, names]) => ({
    title,
    exports: names.map((it) => {
      const child = byName.get(it);
      if (child === undefined) throw new Error(`${name} exports no ${it}: take it out of docs/reference/sections.mjs.`);
      byName.delete(it);
      return child;
    }),
  }));
  return byName.size === 0 ? placed : [...placed, { title: 'More', exports: [...byName.values()] }];
}
