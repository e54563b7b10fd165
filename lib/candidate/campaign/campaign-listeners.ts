/** Lets instrumentation find every campaign of the process, including those that clusters, pools and the agent start. */
import { processWide } from '../../base/process-wide.js';
import type { Context } from '../../election/context.js';

/** The same object stands for all campaigns of one `Election`. */
export type Campaign = Pick<Context, 'election' | 'emitter' | 'timings' | 'view' | 'onRunRecord'>;

/** The listeners, each under a key of its owner's choice. */
export const campaignListeners = (): Map<object, (campaign: Campaign) => void> =>
  processWide('campaignListeners', () => new Map());

export function announceCampaign(campaign: Campaign): void {
  for (const listener of campaignListeners().values()) listener(campaign);
}
