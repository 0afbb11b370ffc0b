// What is counted and traced, put together: what the other parts are given of it, and what becomes of it.

import type { Clock } from '../../shared/clock.ts';
import type { FullVerification } from '../audit/verify.ts';
import type { Config } from '../config/config.ts';
import { createCounts } from '../features/metrics/counts.ts';
import { createMetrics } from '../features/metrics/metrics.ts';
import type { Scrape } from '../features/metrics/scrape.ts';
import { createTracing } from '../features/tracing/tracing.ts';
import type { OnSent } from '../hosts/agents/commands.ts';
import type { Log } from '../platform/log.ts';

export const createNumbers = async (
  { otlpUrl }: Pick<Config, 'otlpUrl'>,
  version: string,
  clock: Clock,
  log: Log,
) => {
  const counts = createCounts();
  const tracing = await createTracing({ url: otlpUrl, version, log });
  return {
    /** Events were committed, those of the history among them. */
    committed: counts.audit.committed,
    /** The same verification, whose result is told by /metrics. */
    verifying: (verify: () => Promise<FullVerification>) => async (): Promise<FullVerification> => {
      const verification = await verify();
      counts.audit.verified(verification.ok, clock.now());
      return verification;
    },
    onSent: ((command) => {
      const [counted, traced] = [counts.commands.sent(command), tracing.sent(command)];
      return {
        trace: traced.trace,
        ended: (result) => {
          counted.ended(result);
          traced.ended(result);
        },
      };
    }) satisfies OnSent as OnSent,
    /** For the one door. */
    ofOperations: { onEnd: counts.operations.ended, trace: tracing.trace },
    /** For whoever answers callers. */
    ofCallers: { counts: counts.callers.counts, requests: tracing.requests },
    /** Whether agents may be asked for the calls of their engines. */
    traces: tracing.isOn,
    scrapeOf: (parts: Omit<Parameters<typeof createMetrics>[0], 'counts'>): Scrape =>
      createMetrics({ ...parts, counts }).scrape,
    /** Sends what is left of the traces. */
    stop: tracing.stop,
  };
};
