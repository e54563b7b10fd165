/** The names of an election's alarms. */
export type AlarmName =
  | 'noLeader'
  | 'flapping'
  | 'marginTooSmall'
  | 'noStandby'
  | 'noTick'
  | 'deadLetters'
  | 'termFell';
