import type { Context } from '../../candidate/context.js';
import type { Guardian } from '../guardian/guardian.js';
import type { RosterStore } from './roster-store.js';

/** A candidate's context, with the parts that the roster needs. */
export interface RosterContext extends Context {
  readonly rosterStore: RosterStore | undefined;
  readonly rosterMs: number;
  readonly guardian: Guardian | undefined;
  readonly datagrams: NonNullable<Context['datagrams']> & { readonly address: string | undefined };
}
