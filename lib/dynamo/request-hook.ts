/** Lets `tenure/opentelemetry` wrap each request, without either side loading the other's packages. */
import { processWide } from '../base/process-wide.js';

interface RequestHook {
  /** @param isSent false for a request that is only signed */
  around?: (<T>(send: () => T, isSent: boolean) => T) | undefined;
}

export const requestHook = processWide<RequestHook>('requestHook', () => ({}));
