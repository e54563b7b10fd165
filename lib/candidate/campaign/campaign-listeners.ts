/** Lets instrumentation find every campaign of the process. */
import { HookRegistry } from '../../base/hooks.js';
import type { Context } from '../context.js';

/** The same object stands for all campaigns of one candidate. */
export type Campaign = Pick<Context, 'election' | 'emitter' | 'timings' | 'view'>;

export const campaignListeners = new HookRegistry<(campaign: Campaign) => void>('campaignListeners');
