/** Keeps heartbeats and polls out of the traces of OpenTelemetry's automatic instrumentation. */
import { context, createContextKey, trace } from '@opentelemetry/api';
import { requestHook } from '../dynamo/request-hook.js';

/** The key that `suppressTracing()` of `@opentelemetry/core` sets. It is copied so that only the API is required. */
const SUPPRESS_TRACING = createContextKey('OpenTelemetry SDK Context Key SUPPRESS_TRACING');

/**
 * Lets Tenure's requests make spans only inside a span that is still open. So heartbeats and polls start no
 * traces, and add nothing to one that has ended. Your work and your own requests keep their spans and their context.
 *
 * @returns a function that undoes it for the whole process
 * @example
 * suppressBackgroundSpans();
 * await election.run(work);
 */
export function suppressBackgroundSpans(): () => void {
  requestHook.around = (send, isSent) =>
    isSent && trace.getActiveSpan()?.isRecording()
      ? send()
      : context.with(context.active().setValue(SUPPRESS_TRACING, true), send);
  return () => {
    requestHook.around = undefined;
  };
}
