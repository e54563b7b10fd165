/** Lets instrumentation find every campaign of the process. */
import { processWide } from '../../base/process-wide.js';
import type { Context } from '../context.js';

/** The same object stands for all campaigns of one candidate. */
export type Campaign = Pick<Context, 'election' | 'emitter' | 'timings' | 'view'>;

/** The listeners, each under a key of its owner's choice. */
export const campaignListeners = (): Map<object, (campaign: Campaign) => void> =>
  processWide('campaignListeners', () => new Map());

export function announceCampaign(campaign: Campaign): void {
  for (const listener of campaignListeners().values()) listener(campaign);
}
