// `skep service ps`
import type { Command } from 'commander';
import { serviceNotFoundError, showFound } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { ServiceTasksDocument } from '../generated/documents.ts';
import { addTaskFlags, type ListOptions } from '../list-filters.ts';
import { formatTaskCauses, printTasks } from '../output/tasks.ts';
import { resolveCluster } from '../resolve-names.ts';
import { warnStale } from '../stale.ts';

export const addServiceTasks = (runtime: CliRuntime, service: Command): void => {
  addSubcommand<ListOptions>(
    runtime,
    service,
    'ps <service...>',
    {
      summary: 'List the tasks of services',
      template: true,
      examples: ['service ps web', 'service ps --filter desired-state=running --no-trunc web'],
    },
    addTaskFlags,
    async (session, names, options) => {
      const { id: cluster, name } = await resolveCluster(session);
      const results = [];
      for (const id of names)
        results.push(
          (await session.request(ServiceTasksDocument, { cluster, id })).service ?? serviceNotFoundError(id),
        );
      await showFound(results, async (services) => {
        if (services.some(({ stale }) => stale)) await warnStale(session, name);
        const tasks = services.flatMap((item) => item.tasks ?? []);
        const found = await printTasks(session, tasks, [cluster], options);
        const isPlain = !session.quiet && session.format !== 'json' && session.template === undefined;
        if (isPlain) for (const line of formatTaskCauses(found)) session.err(line);
      });
      return 'succeeded';
    },
  );
};
