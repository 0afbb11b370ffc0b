// `skep node ps`
import type { Command } from 'commander';
import { showFound } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { NodeTasksDocument } from '../generated/documents.ts';
import { addTaskFlags, type ListOptions } from '../list-filters.ts';
import { printTasks } from '../output/tasks.ts';
import { getSelectedClusterId, nodeNotFoundError, resolveNodeRefs } from '../resolve-names.ts';

export const addNodeTasks = (runtime: CliRuntime, node: Command): void => {
  addSubcommand<ListOptions>(
    runtime,
    node,
    'ps [node...]',
    {
      summary: 'List tasks running on nodes; default: self',
      template: true,
      examples: ['node ps', 'node ps --filter desired-state=running cloud02 cloud03'],
    },
    addTaskFlags,
    async (session, names, options) => {
      const cluster = await getSelectedClusterId(session);
      const refs = await resolveNodeRefs(
        session,
        names.filter(Boolean).length > 0 ? names.filter(Boolean) : ['self'],
      );
      const results = [];
      for (const ref of refs)
        results.push(
          (await session.request(NodeTasksDocument, { ref, cluster })).node ??
            nodeNotFoundError(ref, cluster),
        );
      await showFound(results, async (found) => {
        const nodesWithTasks = found.filter(({ tasks }) => tasks?.length);
        const clusters = new Set(nodesWithTasks.map((row) => row.cluster.id));
        await printTasks(
          session,
          nodesWithTasks.flatMap(({ tasks }) => tasks ?? []),
          [...clusters],
          options,
        );
      });
      return 'succeeded';
    },
  );
};
