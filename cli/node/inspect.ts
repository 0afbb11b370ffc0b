// `skep node inspect`
import type { Command } from 'commander';
import { showFound } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { NodeDetailsDocument } from '../generated/documents.ts';
import { fetchLastChanges, noChanges } from '../node-changes.ts';
import { formatPrettyNode, toDockerNode } from '../output/format-node.ts';
import { addPrettyOption, type PrettyOptions, printInspected } from '../output/inspect-output.ts';
import { getSelectedClusterId, nodeNotFoundError, resolveNodeRefs } from '../resolve-names.ts';

export const addNodeInspect = (runtime: CliRuntime, node: Command): void => {
  addSubcommand<PrettyOptions & { format?: string }>(
    runtime,
    node,
    'inspect <node...>',
    {
      summary: 'Display detailed information on nodes; self is the node of --on, or the leader',
      template: 'short',
      examples: ['node inspect self --pretty', "node inspect -f '{{.Status.Addr}}' cloud02"],
    },
    addPrettyOption,
    async (session, names, { pretty, format }) => {
      const cluster = await getSelectedClusterId(session);
      const refs = await resolveNodeRefs(session, names);
      const isPretty = pretty || format === 'pretty';
      const results = await Promise.all(
        refs.map(async (ref, index) => {
          const { node: row } = await session.request(NodeDetailsDocument, { ref, cluster });
          if (!row) return nodeNotFoundError(names[index] ?? ref, cluster);
          return { ...row, ...(isPretty ? await fetchLastChanges(session, row) : noChanges) };
        }),
      );
      await showFound(results, (found) =>
        printInspected(
          session,
          found,
          { pretty: isPretty },
          toDockerNode,
          (row) => formatPrettyNode(row, row.lastChanges, row.requests),
          toDockerNode,
        ),
      );
      return 'succeeded';
    },
  );
};
