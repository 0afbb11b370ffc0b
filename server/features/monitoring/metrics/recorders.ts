// The metric recorders that subsystems call when something happens. They are created first and depend on none
// of those subsystems.
import { createAuditMetrics } from './audit.ts';
import { createCallerMetrics } from './callers.ts';
import { createCommandMetrics } from './commands.ts';
import { createOperationMetrics } from './operations.ts';

export type MetricRecorders = ReturnType<typeof createMetricRecorders>;

/** To count something in another slice, add a file to this folder and a line here. */
export const createMetricRecorders = () => ({
  audit: createAuditMetrics(),
  callers: createCallerMetrics(),
  commands: createCommandMetrics(),
  operations: createOperationMetrics(),
});
