// Wires metrics and tracing, and returns the callbacks through which the other subsystems report to them.
import type { Clock } from '../../shared/clock.ts';
import type { FullVerification } from '../audit/verify.ts';
import { createMetrics } from '../features/monitoring/metrics/metrics.ts';
import { createMetricRecorders } from '../features/monitoring/metrics/recorders.ts';
import type { Scrape } from '../features/monitoring/metrics/scrape.ts';
import { createTracing } from '../features/monitoring/tracing/tracing.ts';
import type { OnCommandSent } from '../hosts/agents/commands.ts';
import type { Log } from '../platform/log.ts';

export type Telemetry = Awaited<ReturnType<typeof createTelemetry>>;

type MetricSources = Omit<Parameters<typeof createMetrics>[0], 'counts'>;

export const createTelemetry = async ({
  otlpUrl,
  version,
  clock,
  log,
}: {
  otlpUrl: string | null;
  version: string;
  clock: Clock;
  log: Log;
}) => {
  const recorders = createMetricRecorders();
  const tracing = await createTracing({ url: otlpUrl, version, log });
  const onCommandSent: OnCommandSent = (command) => {
    const counted = recorders.commands.sent(command);
    const traced = tracing.sent(command);
    return {
      trace: traced.trace,
      ended: (result) => {
        counted.ended(result);
        traced.ended(result);
      },
    };
  };
  return {
    onEventsCommitted: recorders.audit.committed,
    onCommandSent,
    onOperationEnd: recorders.operations.ended,
    operationTrace: tracing.trace,
    requestCounts: recorders.callers.counts,
    requestTrace: tracing.requests,
    /** Agents report the timing of their engine calls only while this is true. */
    isTracing: tracing.isOn,
    /** Wraps the audit verification, so that /metrics shows its latest result. */
    reportVerification: (verify: () => Promise<FullVerification>) => async (): Promise<FullVerification> => {
      const verification = await verify();
      recorders.audit.verified(verification.ok, clock.now());
      return verification;
    },
    createScrape: (sources: MetricSources): Scrape => createMetrics({ ...sources, counts: recorders }).scrape,
    /** Flushes the remaining spans. */
    stop: tracing.stop,
  };
};
