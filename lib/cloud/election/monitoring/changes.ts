/**
 * Widgets for the current leader and the history of changes. They query the publisher's log, which has one line per
 * leadership change, because the holder's name is not a metric dimension.
 */
import { LogQueryVisualizationType, LogQueryWidget } from 'aws-cdk-lib/aws-cloudwatch';
import type { ILogGroup } from 'aws-cdk-lib/aws-logs';
import { LEADERSHIP_EVENTS } from '../../../names/leadership-events.js';
import type { WidgetFactory } from '../../monitoring/widgets.js';
import type { MonitoredElection } from './monitored-parts.js';

const names = (messages: readonly string[]): string => messages.map((message) => `"${message}"`).join(', ');

const ALL = names(Object.values(LEADERSHIP_EVENTS));
const LOSSES = names([LEADERSHIP_EVENTS.expired, LEADERSHIP_EVENTS.revoked]);

const table =
  (title: string, changes: ILogGroup, queryLines: string[]): WidgetFactory =>
  (size) =>
    new LogQueryWidget({
      title,
      logGroupNames: [changes.logGroupName],
      queryLines,
      view: LogQueryVisualizationType.TABLE,
      ...size,
    });

/** The latest event, including relays. It names the current leader, or shows that the term has ended. */
export function latestChange({ election }: MonitoredElection, changes: ILogGroup): WidgetFactory {
  return table('Latest change or relay', changes, [
    'fields @timestamp, holder, term, message',
    `filter election = "${election}" and message in [${ALL}]`,
    // An expiry and the following election may be logged in the same millisecond.
    'sort @timestamp desc, term desc, beat desc',
    'limit 1',
  ]);
}

/** The leader history, without relays. In mode `scheduled` it also omits re-elections of the same candidate. */
export function leaderHistory({ election, mode }: MonitoredElection, changes: ILogGroup): WidgetFactory {
  const another = `message = "${LEADERSHIP_EVENTS.elected}" and (not ispresent(previous) or previous != holder)`;
  const [condition, leftOut] =
    mode === 'scheduled'
      ? [`message in [${LOSSES}] or (${another})`, 're-elections']
      : [`message in [${ALL}] and not ispresent(relay)`, 'relays'];
  return table(`Leader history (newest first, without ${leftOut})`, changes, [
    'fields @timestamp, message, term, holder, previous, reason',
    `filter election = "${election}"`,
    `filter ${condition}`,
    'sort @timestamp desc, term desc, beat desc',
    'limit 20',
  ]);
}
