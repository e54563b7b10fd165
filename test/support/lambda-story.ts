/** Reads the story of the Lambda tour by the names of its parts, so that no test depends on its sentences. */

/** The first that matches is the subject of an event. A cause is listed before the part that it invokes. */
const SUBJECTS = [/term \d+/, /counted to \d+/, /SIGKILL/, /timer/, /watchdog/, /stream/, /event/, /tick/];

export interface ToldEvent {
  readonly subject: string;
  readonly seconds: number;
  /** The number of the step in which it is told. */
  readonly step: number;
}

/** The lines that have a time. One with an unknown subject is returned whole. */
export function eventsOf(story: string): ToldEvent[] {
  const events: ToldEvent[] = [];
  let step = 0;
  for (const line of story.split('\n')) {
    step = Number(/^(\d+)\. /.exec(line)?.[1] ?? step);
    const [, seconds, text] = /^\[ *([\d.]+) s\] (.*)/.exec(line) ?? [];
    if (text === undefined) continue;
    const subject = SUBJECTS.map((pattern) => pattern.exec(text)?.[0]).find(Boolean) ?? text;
    events.push({ subject, seconds: Number(seconds), step });
  }
  return events;
}

/** The subjects from the crash to the next leader, in causal order. */
export const FAILOVER = ['SIGKILL', 'timer', 'watchdog', 'stream', 'event', 'term 2'];
