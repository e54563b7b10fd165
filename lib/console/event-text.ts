/** The sentences of the console's log that say why. Pure. */
import { exactMs } from '../base/durations.js';

export interface TermStart {
  readonly previous?: string;
  readonly reason?: string;
  readonly leaderlessMs?: number;
}

/** Why a term began. */
export function whyTermBegan({ previous, reason, leaderlessMs }: TermStart): string {
  if (previous === undefined) return 'the first leader of this office';
  const later = leaderlessMs === undefined ? '' : `, ${exactMs(leaderlessMs)} before`;
  switch (reason) {
    case 'expired':
      return `the lease of ${previous} ran out${later}`;
    case 'resigned':
      return `${previous} gave the office back${later}`;
    case 'yielded':
      return `${previous} handed the office over`;
    case 'crashed':
      return `the process of ${previous} died${later}`;
    case 'revoked':
      return `${previous} was revoked${later}`;
    default:
      return `it came after ${previous}`;
  }
}

/** Why an office is vacant, and when it may be taken. */
export function whyVacant(reason: string | undefined, dead: boolean, successor: string | undefined): string {
  const kept = successor === undefined ? 'it is free at once' : `it is kept for ${successor} for a while`;
  if (reason === 'resigned') return `given back; ${kept}`;
  if (reason === 'expired') return `the lease ran out; ${kept}`;
  if (reason === 'crashed') return `the leader's process died, and its guardian has seen it; ${kept}`;
  if (reason === 'revoked' && dead) return `revoked with proof of death; ${kept}`;
  return `${reason ?? 'no reason given'}; nobody takes it until a whole lease has passed, for its old leader may be alive`;
}
