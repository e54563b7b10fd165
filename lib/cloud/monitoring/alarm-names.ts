/** The name of an election's alarm. The [runbook](../../../docs/operating/runbook.md) explains each. */
export type AlarmName =
  | 'noLeader'
  | 'flapping'
  | 'marginTooSmall'
  | 'noStandby'
  | 'noTick'
  | 'deadLetters'
  | 'termFell';
