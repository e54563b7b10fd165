/** W3C trace context, which a task carries from its submitter to its handler. */
import { badOption } from '../../../base/option-checks.js';

/** The two headers of [W3C Trace Context](https://www.w3.org/TR/trace-context/). */
export interface TraceContext {
  /** The W3C trace context of the submitter, such as `00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01`. */
  readonly traceparent?: string | undefined;
  /** Vendors' data: up to 512 ASCII characters. It counts only with `traceparent`. */
  readonly tracestate?: string | undefined;
}

/** Later versions may append fields. */
const TRACEPARENT = /^(?!ff|00.{54,})[\da-f]{2}-(?!0{32})[\da-f]{32}-(?!0{16})[\da-f]{16}-[\da-f]{2}(-[!-~]{1,200})?$/;

export const isTracestate = (text: unknown): boolean => typeof text === 'string' && /^[ -~\t]{0,512}$/.test(text);

/** @throws TenureError `BadOption` */
export function checkTraceContext({ traceparent, tracestate }: TraceContext): TraceContext {
  if (traceparent === undefined) return {};
  if (typeof traceparent !== 'string' || !TRACEPARENT.test(traceparent)) {
    const example = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';
    throw badOption('`traceparent`', `a W3C trace context, such as ${example}`, traceparent);
  }
  if (tracestate !== undefined && !isTracestate(tracestate))
    throw badOption('`tracestate`', 'at most 512 printable ASCII characters', tracestate);
  return { traceparent, tracestate: tracestate || undefined };
}
