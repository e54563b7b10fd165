/** The requests about clusters and their pools of work. Only an agent answers them: a process that lives on. */

import type { Route } from '../api/route.js';
import * as schemas from './cluster-schemas.js';

const CLUSTER = '/clusters/{cluster}';
const TASKS = `${CLUSTER}/pools/{pool}/tasks` as const;

export const CLUSTER_ROUTES = {
  members: {
    method: 'get',
    path: `${CLUSTER}/members`,
    inPath: schemas.CLUSTER_PATH,
    summary: 'The members of a cluster',
    description: 'Those that hold their lease, by one strongly consistent read.',
    query: schemas.MembersQuery,
    answer: schemas.Members,
    agent: true,
    problems: [],
  },
  changes: {
    method: 'get',
    path: `${CLUSTER}/changes`,
    inPath: schemas.CLUSTER_PATH,
    summary: 'Members that join, change and leave',
    description:
      'Without `after`, the members that are there as `joined`. With it, what has changed since, at once or when `waitMs` is over. ' +
      'Each registration joins once and leaves once. `Accept: text/event-stream` is answered with a stream: an event `joined`, ' +
      '`changed` or `left` for each change, its id for `Last-Event-ID`.',
    query: schemas.ChangesQuery,
    answer: schemas.Changes,
    agent: true,
    streams: true,
    begins: true,
    problems: [],
  },
  discover: {
    method: 'get',
    path: `${CLUSTER}/discover`,
    inPath: schemas.CLUSTER_PATH,
    summary: 'A member for the next request',
    description:
      'Each in turn, without those that are not `up`, that have missed two heartbeats, or that failed in the last 10 s. If no other is ' +
      'left, it chooses among all.',
    query: schemas.DiscoverQuery,
    answer: schemas.Discovered,
    agent: true,
    problems: [],
  },
  join: {
    method: 'post',
    path: `${CLUSTER}/join`,
    inPath: schemas.CLUSTER_PATH,
    summary: 'Have the agent make the program a member',
    description:
      'The agent sends the heartbeats, and joins again after a lost lease. It leaves for a program that has not asked for `contactMs`. ' +
      'Repeated with the same wishes it changes nothing.',
    body: schemas.Join,
    answer: schemas.MembershipState,
    agent: true,
    begins: true,
    problems: [409],
  },
  membership: {
    method: 'get',
    path: `${CLUSTER}/membership`,
    inPath: schemas.CLUSTER_PATH,
    summary: "The program's membership, and its sign of life",
    query: schemas.MembershipQuery,
    answer: schemas.MembershipState,
    agent: true,
    problems: [404, 409],
  },
  membershipSet: {
    method: 'post',
    path: `${CLUSTER}/membership/set`,
    inPath: schemas.CLUSTER_PATH,
    summary: 'Say something else of the member',
    description: 'What is left out stays as it is.',
    body: schemas.MemberSet,
    answer: schemas.MembershipState,
    agent: true,
    problems: [404, 409],
  },
  membershipLeave: {
    method: 'post',
    path: `${CLUSTER}/membership/leave`,
    inPath: schemas.CLUSTER_PATH,
    summary: 'Leave at once',
    body: schemas.Leave,
    answer: schemas.Left,
    agent: true,
    problems: [404],
  },
  submit: {
    method: 'post',
    path: TASKS,
    inPath: schemas.CLUSTER_PATH,
    summary: 'Submit a task',
    description: 'Give it a `key`, and repeat the request until an answer comes: there is one task, and one result.',
    body: schemas.Submit,
    answer: schemas.Submitted,
    agent: true,
    problems: [404],
  },
  task: {
    method: 'get',
    path: `${TASKS}/{key}`,
    inPath: schemas.CLUSTER_PATH,
    summary: 'What has become of a task',
    description:
      'At once if it has ended, else when it ends, or as it stands when `waitMs` is over. It is kept for a week.',
    query: schemas.TaskQuery,
    answer: schemas.TaskState,
    agent: true,
    problems: [404],
  },
  cancel: {
    method: 'post',
    path: `${TASKS}/{key}/cancel`,
    inPath: schemas.CLUSTER_PATH,
    summary: 'Cancel a task',
    description: 'A worker that runs it is not interrupted, but its result is refused.',
    body: schemas.Cancel,
    answer: schemas.Cancelled,
    agent: true,
    problems: [404],
  },
  claim: {
    method: 'post',
    path: `${CLUSTER}/pools/{pool}/claim`,
    inPath: schemas.CLUSTER_PATH,
    summary: 'A task for the program to do',
    description:
      'The program must have joined. The agent works in the pool for it, and hands it one task at a time; each request is a sign of life. ' +
      'A program that dies has failed in its task: it is tried again.',
    body: schemas.Claim,
    answer: schemas.Claimed,
    agent: true,
    begins: true,
    problems: [404, 409],
  },
  claimed: {
    method: 'get',
    path: `${TASKS}/{key}/claim`,
    inPath: schemas.CLUSTER_PATH,
    summary: 'Whether the program still has the task, and how long',
    query: schemas.ClaimQuery,
    answer: schemas.ClaimState,
    agent: true,
    problems: [404, 409],
  },
  complete: {
    method: 'post',
    path: `${TASKS}/{key}/complete`,
    inPath: schemas.CLUSTER_PATH,
    summary: 'The task is done: this is its result',
    description: 'Repeat it until an answer comes.',
    body: schemas.Complete,
    answer: schemas.Ended,
    agent: true,
    problems: [404, 409],
  },
  fail: {
    method: 'post',
    path: `${TASKS}/{key}/fail`,
    inPath: schemas.CLUSTER_PATH,
    summary: 'The task has failed: it is tried again later',
    body: schemas.Fail,
    answer: schemas.Ended,
    agent: true,
    problems: [404, 409],
  },
} as const satisfies Record<string, Route>;
