/** Carries the active span of a submitter to the handler of its task. */
import {
  context,
  createTraceState,
  isSpanContextValid,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  type Tracer,
  trace,
} from '@opentelemetry/api';
import { nextTryOf } from '../tasks/workforce/pool/handler-errors.js';
import type { TaskInstrumentation } from '../tasks/workforce/pool/instrumentation.js';
import { describeFailure, summaryOf } from '../tasks/workforce/store/failure.js';
import { isTracestate, type TraceContext } from '../tasks/workforce/store/trace-context.js';

/** Independent of the configured propagator, because a task stores W3C trace context and nothing else. */
export const taskTracing = (tracer: Tracer): TaskInstrumentation => ({
  traceContext() {
    const span = trace.getSpanContext(context.active());
    if (span === undefined || !isSpanContextValid(span)) return undefined;
    const flags = (span.traceFlags & 0xff).toString(16).padStart(2, '0');
    const state = span.traceState?.serialize();
    return {
      traceparent: `00-${span.traceId}-${span.spanId}-${flags}`.toLowerCase(),
      tracestate: isTracestate(state) ? state : undefined,
    };
  },
  around(pool, task, run) {
    const attributes = {
      'messaging.system': 'tenure',
      'messaging.operation.name': 'process',
      'messaging.operation.type': 'process',
      'messaging.destination.name': pool,
      'messaging.message.id': task.key,
    };
    const options = { kind: SpanKind.CONSUMER, attributes };
    return tracer.startActiveSpan(`process ${pool}`, options, parentOf(task), async (span) => {
      try {
        return await run();
      } catch (error) {
        if (nextTryOf(error) !== 'release') {
          const failure = describeFailure(error);
          span.setAttribute('error.type', failure.name);
          span.setStatus({ code: SpanStatusCode.ERROR, message: summaryOf(failure) });
        }
        throw error;
      } finally {
        span.end();
      }
    });
  },
});

function parentOf({ traceparent, tracestate }: TraceContext) {
  if (traceparent === undefined) return ROOT_CONTEXT;
  const [, traceId = '', spanId = '', flags = ''] = traceparent.split('-');
  const remote = { traceId, spanId, traceFlags: Number.parseInt(flags, 16), isRemote: true };
  return trace.setSpanContext(ROOT_CONTEXT, { ...remote, traceState: createTraceState(tracestate) });
}
