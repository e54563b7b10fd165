/** One try of a job, or a series of missed firings. Times are in epoch ms. */
export interface JobRun {
  /** The firing; the last one if several were missed. For a run that was requested without a firing, the time of the request. */
  readonly periodAt: number;
  /** A try has `crashed` if it recorded no end before it lost its lease. */
  readonly outcome: 'running' | 'done' | 'failed' | 'timeout' | 'crashed' | 'missed';
  /** The number of the try, from 1. */
  readonly try?: number | undefined;
  /** The term, which was the try's fencing token. */
  readonly term?: number | undefined;
  /** The id of the candidate that made the try. An old record may have neither this nor the next three. */
  readonly host?: string | undefined;
  /** When the try started. */
  readonly startedAt?: number | undefined;
  /** How long the try ran. */
  readonly durationMs?: number | undefined;
  /** The start of the error's message. */
  readonly error?: string | undefined;
  /** Set if an operator requested the run. */
  readonly requested?: true | undefined;
  /** When an operator asked to run this firing again. */
  readonly requestedAt?: number | undefined;
  /** Set if the try failed after a shutdown or a lost lease had told it to stop. */
  readonly interrupted?: true | undefined;
  /** The number of missed firings. Those of a cron expression are counted up to 1,000. */
  readonly count?: number | undefined;
  /** Set if it did not succeed, and an operator has dismissed its firing since. */
  readonly dismissed?: true | undefined;
}
