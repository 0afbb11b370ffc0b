// `skep service scale`
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { addWaitingFlags } from '../commands/service-changes.ts';
import { ScaleServiceDocument } from '../generated/documents.ts';
import { resolveCluster } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import { parseCount } from '../values.ts';

export const addServiceScale = (runtime: CliRuntime, service: Command): void => {
  addSubcommand<{ deadline?: number; detach?: boolean; keepRunning?: boolean }>(
    runtime,
    service,
    'scale <service=replicas...>',
    {
      summary: 'Scale replicated services',
      isAction: true,
      examples: ['service scale web=5 worker=2'],
    },
    (command) => addWaitingFlags(command).option('--keep-running', 'remove only tasks that wait for a node'),
    async (session, pairs, options) => {
      const services = pairs.map((pair) => {
        const [, name, count] = /^(.+)=(.*)$/.exec(pair) ?? [];
        if (name === undefined || count === undefined)
          throw usageError(`'${pair}' is not SERVICE=REPLICAS.`, 'Example: web=5');
        return { service: name, replicas: parseCount(count) };
      });
      const { id: cluster } = await resolveCluster(session);
      const { deadline, detach, keepRunning } = options;
      const input = { cluster, services, keepRunningTasks: keepRunning, deadlineSeconds: deadline, detach };
      return runAction(session, ScaleServiceDocument, input, options, () =>
        services.map(({ service: name, replicas: formatReplicas }) => `${name} scaled to ${formatReplicas}`),
      );
    },
  );
};
