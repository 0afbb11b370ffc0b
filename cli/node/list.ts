// `skep node ls`
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { NodesDocument, type NodesQuery } from '../generated/documents.ts';
import {
  addFilterOption,
  filterRows,
  hasLabel,
  type ListOptions,
  matchesEnum,
  startsWith,
} from '../list-filters.ts';
import { createMachineColumns } from '../machine-columns.ts';
import { formatHealth, warnAboutHealth } from '../output/node-health.ts';
import { type Column, capitalize, printList } from '../output/print.ts';
import { fetchAllPages } from '../pagination.ts';
import { getSelectedClusterId, getSelectedHost, noClusterHint } from '../resolve-names.ts';
import type { Session } from '../session.ts';
import { warnStale } from '../stale.ts';

type NodeRow = NodesQuery['nodes']['edges'][number]['node'];

const formatManagerStatus = ({ managerStatus: status }: NodeRow): string =>
  status === null ? '' : status.leader ? 'Leader' : capitalize(status.reachability);

const fetchNodes = async (session: Session): Promise<NodeRow[]> => {
  const cluster = await getSelectedClusterId(session);
  const clusters = cluster === undefined ? undefined : [cluster];
  return fetchAllPages(
    async (after) => (await session.request(NodesDocument, { filter: { clusters }, after })).nodes,
  );
};

const getFilterTests = (node: NodeRow) => ({
  id: startsWith(node.id),
  name: startsWith(node.hostname),
  label: (text: string) => hasLabel(node.labels, text),
  'node.label': (text: string) => hasLabel(node.labels, text),
  'engine.label': (text: string) => hasLabel(node.engineLabels, text),
  // Docker lists only nodes that are accepted members.
  membership: (text: string) => text === 'accepted',
  role: matchesEnum(node.role, ['MANAGER', 'WORKER']),
  status: matchesEnum(node.status.state, ['READY', 'DOWN', 'DISCONNECTED', 'UNKNOWN']),
  availability: matchesEnum(node.availability, ['ACTIVE', 'PAUSE', 'DRAIN']),
});

export const addNodeList = (runtime: CliRuntime, node: Command): void => {
  addSubcommand<ListOptions>(
    runtime,
    node,
    'ls',
    {
      summary: 'List nodes',
      aliases: ['list'],
      template: true,
      examples: [
        'node ls',
        'node ls --filter role=manager -q',
        'node ls --filter status=down',
        "node ls --format '{{.Hostname}}'",
      ],
    },
    addFilterOption(
      'id, name, label, node.label, engine.label, membership, role=manager, status=down or availability=drain',
    ),
    async (session, _, { filter }) => {
      const allNodes = await fetchNodes(session);
      const nodes = filterRows(allNodes, filter, getFilterTests);
      const host = await getSelectedHost(session);
      const isSelf = (row: NodeRow): boolean =>
        host ? row.id === host.node?.id : row.managerStatus?.leader === true;
      const hasSeveralClusters = new Set(nodes.map((row) => row.cluster.id)).size > 1;
      const staleClusters = new Set(nodes.filter((row) => row.stale).map((row) => row.cluster.name));
      for (const name of staleClusters) await warnStale(session, name);
      const columns: Column<NodeRow>[] = [
        ['ID', (row) => `${row.id} ${isSelf(row) ? '*' : ' '}`],
        ['HOSTNAME', (row) => row.hostname],
        ['STATUS', (row) => capitalize(row.status.state)],
        ['AVAILABILITY', (row) => capitalize(row.availability)],
        ['MANAGER STATUS', formatManagerStatus],
        ['ENGINE VERSION', (row) => row.engineVersion],
      ];
      if (hasSeveralClusters) columns.push(['CLUSTER', (row) => row.cluster.name]);
      const isPlain = session.template === undefined && session.format !== 'json';
      if (isPlain && !session.quiet) columns.push(...(await createMachineColumns(session, allNodes)));
      printList(
        session,
        nodes,
        columns,
        (row) => row.id,
        (row) => ({ ID: row.id, Self: isSelf(row), TLSStatus: 'Ready', Health: formatHealth(row) }),
      );
      if (isPlain) warnAboutHealth(session, nodes);
      if (nodes.length === 0 && filter === undefined) session.hint(noClusterHint);
      return 'succeeded';
    },
  );
};
