/** The HTTP agents of an SDK client. */

/** The HTTP agents of a request handler, if it exposes them. */
export async function agentsOf(handler: object): Promise<{ httpAgent?: unknown; httpsAgent?: unknown }> {
  const { configProvider } = handler as { configProvider?: Promise<unknown> };
  const config = ((await configProvider) ?? {}) as {
    httpAgent?: unknown;
    httpsAgent?: unknown;
    httpAgentProvider?: () => Promise<unknown>;
  };
  return { httpAgent: config.httpAgent ?? (await config.httpAgentProvider?.()), httpsAgent: config.httpsAgent };
}

export const isCustomAgent = (agent: unknown, standard: unknown): boolean =>
  typeof agent === 'object' && agent !== null && agent.constructor !== standard && agent.constructor !== Object;
