// `skep node`: manages nodes, with the commands and flags of the Docker CLI.

import type { Command } from 'commander';
import { showFound, usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  type Availability,
  DemoteNodesDocument,
  NodeDetailsDocument,
  type NodeRole,
  NodesDocument,
  type NodesQuery,
  NodeTasksDocument,
  type OperationFieldsFragment,
  PromoteNodesDocument,
  RemoveNodesDocument,
  SetNodeAvailabilityDocument,
  UpdateNodeLabelsDocument,
} from '../generated/documents.ts';
import {
  addFilterOption,
  addTaskFlags,
  filterRows,
  hasLabel,
  type ListOptions,
  matchesEnum,
  startsWith,
} from '../list-filters.ts';
import { createMachineColumns } from '../machine-columns.ts';
import { fetchLastChanges } from '../node-changes.ts';
import { formatPrettyNode, toDockerNode } from '../output/format-node.ts';
import { hasWarning } from '../output/format-operation.ts';
import { addPrettyOption, type PrettyOptions, printInspected } from '../output/inspect-output.ts';
import { formatHealth, warnAboutHealth } from '../output/node-health.ts';
import { type Column, capitalize, printList } from '../output/print.ts';
import { printTasks } from '../output/tasks.ts';
import { fetchAllPages } from '../pagination.ts';
import {
  getSelectedClusterId,
  getSelectedHost,
  noClusterHint,
  nodeNotFoundError,
  printNodesOfHosts,
  resolveNodeRefs,
  toNodesInput,
} from '../resolve-names.ts';
import { type ActionResult, performAction, reportResult, reportUnchanged, runAction } from '../run-action.ts';
import { runInSequence } from '../run-sequence.ts';
import type { Session } from '../session.ts';
import { warnStale } from '../stale.ts';
import { collect, collectText, parseEnum, parseLabel } from '../values.ts';
import { addLogs } from './logs.ts';
import { addNodeHistory } from './node-history.ts';
import { addNodeTop } from './top.ts';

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

export const addNode = (runtime: CliRuntime, program: Command): void => {
  const node = addGroup(program, 'node', 'Manage nodes');
  addLogs(runtime, node, 'node');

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
      const isTable = session.template === undefined && session.format !== 'json' && !session.quiet;
      if (isTable) columns.push(...(await createMachineColumns(session, allNodes)));
      printList(
        session,
        nodes,
        columns,
        (row) => row.id,
        (row) => ({ ID: row.id, Self: isSelf(row), TLSStatus: 'Ready', Health: formatHealth(row) }),
      );
      if (isTable) warnAboutHealth(session, nodes);
      if (nodes.length === 0 && filter === undefined) session.hint(noClusterHint);
      return 'succeeded';
    },
  );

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
          return { ...row, lastChanges: isPretty ? await fetchLastChanges(session, row) : [] };
        }),
      );
      await showFound(results, (found) =>
        printInspected(
          session,
          found,
          { pretty: isPretty },
          toDockerNode,
          (row) => formatPrettyNode(row, row.lastChanges),
          toDockerNode,
        ),
      );
      return 'succeeded';
    },
  );

  addSubcommand(
    runtime,
    node,
    'promote <node...>',
    {
      summary: 'Promote nodes to manager',
      isAction: true,
      examples: ['node promote cloud02 cloud03', "node promote cloud02 --reason 'one manager more'"],
    },
    noOptions,
    async (session, names, options) =>
      runAction(session, PromoteNodesDocument, await toNodesInput(session, names), options, (operation) =>
        operation.targets.map(({ name, id }) =>
          hasWarning(operation, 'ALREADY_MANAGER', id)
            ? `Node ${name} is already a manager.`
            : `Node ${name} promoted to a manager in the swarm.`,
        ),
      ),
  );

  addSubcommand(
    runtime,
    node,
    'demote <node...>',
    {
      summary: 'Demote managers to worker',
      isAction: true,
      examples: [
        'node demote cloud02 --dry-run',
        "node demote cloud02 cloud03 --override no-fault-tolerance --reason 'one manager is enough'",
      ],
    },
    noOptions,
    async (session, names, options) =>
      runAction(session, DemoteNodesDocument, await toNodesInput(session, names), options, (operation) =>
        operation.targets.map(({ name, id }) =>
          hasWarning(operation, 'ALREADY_WORKER', id)
            ? `Node ${name} is already a worker.`
            : `Manager ${name} demoted in the swarm.`,
        ),
      ),
  );

  addSubcommand<{
    availability?: Availability;
    labelAdd?: { key: string; value: string }[];
    labelRm?: string[];
    role?: NodeRole;
  }>(
    runtime,
    node,
    'update <node...>',
    {
      summary: 'Update the availability, labels or role of nodes',
      isAction: true,
      examples: [
        'node update --availability Drain cloud02',
        'node update --label-add ssd --label-add zone=b cloud01',
      ],
    },
    (command) =>
      command
        .option(
          '--availability <word>',
          'availability: active, pause or drain',
          parseEnum('ACTIVE', 'PAUSE', 'DRAIN'),
        )
        .option('--label-add <key[=value]>', 'add or update a label', collect(parseLabel))
        .option('--label-rm <key>', 'remove a label', collectText)
        .option('--role <role>', 'role: worker or manager', parseEnum('WORKER', 'MANAGER')),
    async (session, names, options) => {
      const { availability, labelAdd, labelRm, role } = options;
      if (!availability && !labelAdd && !labelRm && !role)
        throw usageError('Nothing to change.', 'Use --availability, --label-add, --label-rm or --role');
      const input = await toNodesInput(session, names);
      const changes: (() => Promise<ActionResult<unknown>>)[] = [];
      if (labelAdd || labelRm)
        changes.push(() =>
          performAction(
            session,
            UpdateNodeLabelsDocument,
            { ...input, set: labelAdd, remove: labelRm },
            options,
          ),
        );
      if (availability)
        changes.push(() =>
          performAction(session, SetNodeAvailabilityDocument, { ...input, availability }, options),
        );
      if (role === 'MANAGER')
        changes.push(() => performAction(session, PromoteNodesDocument, input, options));
      if (role === 'WORKER') changes.push(() => performAction(session, DemoteNodesDocument, input, options));
      const operations: OperationFieldsFragment[] = [];
      const actions = changes.map((perform) => async () => {
        const result = await perform();
        operations.push(result.operation);
        return reportResult(session, result);
      });
      const status = await runInSequence(session, options, actions);
      if (status === 'succeeded' && !options.dryRun && session.format === 'table')
        for (const name of names) session.out(name);
      reportUnchanged(session, operations);
      return status;
    },
  );

  addSubcommand<{ force?: boolean }>(
    runtime,
    node,
    'rm <node...>',
    {
      summary: 'Remove nodes from the swarm',
      isAction: true,
      aliases: ['remove'],
      examples: ['node rm cloud02', 'node rm --force cloud02'],
    },
    (command) => command.option('-f, --force', 'also remove nodes that are Ready'),
    async (session, names, options) =>
      runAction(
        session,
        RemoveNodesDocument,
        { ...(await toNodesInput(session, names)), force: options.force },
        options,
        (operation) => {
          printNodesOfHosts(session, names, operation.targets);
          return names;
        },
      ),
  );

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
  addNodeHistory(runtime, node);
  addNodeTop(runtime, node);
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
