// Metrics for commands to agents: their number, outcome and duration.
import type { OnCommandSent } from '../../../hosts/agents/commands.ts';
import { counter, histogram } from './family.ts';

const buckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];

export const createCommandMetrics = () => {
  const commands = counter({
    name: 'skep_commands_total',
    help: 'Commands to agents that ended.',
    labels: ['kind', 'outcome'],
  });
  const failures = counter({
    name: 'skep_command_failures_total',
    help: 'Commands to agents that failed.',
    labels: ['kind', 'code'],
  });
  const duration = histogram(
    {
      name: 'skep_command_duration_seconds',
      help: 'Duration of commands to agents.',
      labels: ['kind'],
    },
    buckets,
  );
  const sent: OnCommandSent = ({ kind }) => {
    const startedAt = performance.now();
    return {
      trace: false,
      ended: ({ outcome, failure }) => {
        commands.increment({ kind, outcome });
        if (failure) failures.increment({ kind, code: failure.code });
        duration.observe({ kind }, (performance.now() - startedAt) / 1_000);
      },
    };
  };
  return { counters: [commands, failures], duration, sent };
};
