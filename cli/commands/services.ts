// `skep service`: manages services, with the commands and flags of the Docker CLI.
import type { Command } from 'commander';
import { formatServiceKind } from '../../shared/service-kind.ts';
import { serviceNotFoundError, showFound, usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  AcceptDataMoveDocument,
  RemoveServiceDocument,
  ScaleServiceDocument,
  ServiceDetailsDocument,
  type ServiceRowFragment,
  ServicesDocument,
  ServiceTasksDocument,
} from '../generated/documents.ts';
import {
  addFilterOption,
  addTaskFlags,
  filterRows,
  hasLabel,
  type Labels,
  type ListOptions,
  matchesEnum,
  startsWith,
} from '../list-filters.ts';
import { addPrettyOption, type PrettyOptions, printInspected } from '../output/inspect-output.ts';
import { type Column, printList } from '../output/print.ts';
import { formatTaskCauses, printTasks } from '../output/tasks.ts';
import { fetchAllPages } from '../pagination.ts';
import { resolveCluster } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import { runActionForEach } from '../run-sequence.ts';
import { fetchNetworkNames, replaceIdsWithNames } from '../service/network-ids.ts';
import { formatPrettyService } from '../service/pretty.ts';
import { formatPublishedPorts } from '../service/published-ports.ts';
import { withDockerDefaults } from '../service/with-defaults.ts';
import type { Session } from '../session.ts';
import { warnStale } from '../stale.ts';
import { parseCount } from '../values.ts';
import { addHistory } from './history.ts';
import { addLogs } from './logs.ts';
import { addServiceChanges, addWaitingFlags } from './service-changes.ts';
import { addServiceMove } from './service-move.ts';
import { addServicePins } from './service-pins.ts';
import { addServiceRollback } from './service-rollback.ts';
import { addServiceTop } from './top.ts';

/** For a job, also shows the completed tasks, as the Docker CLI does. */
const formatReplicas = (service: ServiceRowFragment): string => {
  const { runningTasks, desiredTasks, completedTasks, maxReplicasPerNode } = service;
  const ratio = `${runningTasks ?? '?'}/${desiredTasks ?? '?'}`;
  if (completedTasks !== null)
    return `${ratio} (${completedTasks}/${service.replicas ?? completedTasks + (desiredTasks ?? 0)} completed)`;
  return maxReplicasPerNode ? `${ratio} (max ${maxReplicasPerNode} per node)` : ratio;
};

/** Each is one word, so that the table keeps its number of columns for scripts. */
const runStateWords = {
  WAITING: 'periodic',
  COMPLETED: 'completed',
  FAILED: 'failed',
  IDLE: 'idle',
  RUNNING: null,
};

/** The columns of `docker service ls` and `docker stack services`. */
const serviceColumns: Column<ServiceRowFragment>[] = [
  ['ID', ({ id }) => id.slice(0, 12)],
  ['NAME', ({ name }) => name],
  ['MODE', ({ mode }) => mode.toLowerCase().replaceAll('_', ' ')],
  [
    'REPLICAS',
    (service) => (service.runStatus && runStateWords[service.runStatus.state]) ?? formatReplicas(service),
  ],
  // Like the Docker CLI, omits the digest if the image has a tag.
  [
    'IMAGE',
    ({ image }) => (image?.includes('@') ? image.replace(/(:[^/:@]+)@sha256:.*/, '$1') : (image ?? '')),
  ],
  ['PORTS', ({ ports }) => formatPublishedPorts(ports)],
];

export const addServiceFilter = addFilterOption('id, label, mode or name=web');

const modes = ['REPLICATED', 'GLOBAL', 'REPLICATED_JOB', 'GLOBAL_JOB'];

export const printServices = (
  session: Session,
  services: readonly (ServiceRowFragment & { labels?: Labels })[],
  filter: readonly string[] | undefined,
): void => {
  const filtered = filterRows(services, filter, ({ id, name, mode, labels = [] }) => ({
    id: startsWith(id),
    name: startsWith(name),
    label: (text) => hasLabel(labels, text),
    mode: matchesEnum(mode, modes),
  }));
  printList(
    session,
    filtered,
    serviceColumns,
    ({ id }) => id,
    (service) => ({ Replicas: formatReplicas(service) }),
  );
};

export const addService = (runtime: CliRuntime, program: Command): void => {
  const service = addGroup(program, 'service', 'Manage services');

  addSubcommand<ListOptions>(
    runtime,
    service,
    'ls',
    {
      summary: 'List services',
      aliases: ['list'],
      template: true,
      examples: ['service ls', 'service ls --filter label=tier=web -q'],
    },
    addServiceFilter,
    async (session, _, { filter }) => {
      const { id: cluster, name } = await resolveCluster(session);
      let isStale = false;
      // The table does not show labels, and they can make up most of the response.
      const labels = filter !== undefined || session.format === 'json';
      const services = await fetchAllPages(async (after) => {
        const page = (await session.request(ServicesDocument, { cluster, after, labels })).services;
        isStale ||= page?.stale ?? false;
        return page;
      });
      if (isStale) await warnStale(session, name);
      printServices(session, services, filter);
      return 'succeeded';
    },
  );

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

  addSubcommand<PrettyOptions>(
    runtime,
    service,
    'inspect <service...>',
    {
      summary: 'Display detailed information on services',
      template: 'short',
      examples: ['service inspect web', "service inspect --format '{{json .Endpoint}}' web"],
    },
    addPrettyOption,
    async (session, names, options) => {
      const { id: cluster, name } = await resolveCluster(session);
      const results = [];
      let isStale = false;
      for (const id of names) {
        const { service: found } = await session.request(ServiceDetailsDocument, { cluster, id });
        isStale ||= found?.stale ?? false;
        results.push(found ?? serviceNotFoundError(id));
      }
      if (isStale) await warnStale(session, name);
      const networks =
        options.pretty && !isStale ? await fetchNetworkNames(session, cluster) : new Map<string, string>();
      await showFound(results, (found) =>
        printInspected(
          session,
          found,
          options,
          ({ docker }) => withDockerDefaults(Object(docker)),
          ({ docker, classification }) =>
            formatPrettyService(
              replaceIdsWithNames(withDockerDefaults(Object(docker)), networks),
              classification && formatServiceKind(classification),
            ),
          // Docker's fields, plus the fields that Skep printed before it added those.
          ({ docker, stale: _, ...skepFields }) => ({ ...withDockerDefaults(Object(docker)), ...skepFields }),
        ),
      );
      return 'succeeded';
    },
  );

  addLogs(runtime, service, 'service');

  addServiceChanges(runtime, service);

  addSubcommand<{ deadline?: number; detach?: boolean }>(
    runtime,
    service,
    'scale <service=replicas...>',
    {
      summary: 'Scale replicated services',
      isAction: true,
      examples: ['service scale web=5 worker=2'],
    },
    addWaitingFlags,
    async (session, pairs, options) => {
      const services = pairs.map((pair) => {
        const [, name, count] = /^(.+)=(.*)$/.exec(pair) ?? [];
        if (name === undefined || count === undefined)
          throw usageError(`'${pair}' is not SERVICE=REPLICAS.`, 'Example: web=5');
        return { service: name, replicas: parseCount(count) };
      });
      const { id: cluster } = await resolveCluster(session);
      const input = { cluster, services, deadlineSeconds: options.deadline, detach: options.detach };
      return runAction(session, ScaleServiceDocument, input, options, () =>
        services.map(({ service: name, replicas: formatReplicas }) => `${name} scaled to ${formatReplicas}`),
      );
    },
  );

  addServiceRollback(runtime, service);
  addHistory(runtime, service, 'service');

  addSubcommand(
    runtime,
    service,
    'rm <service...>',
    { summary: 'Remove services', isAction: true, aliases: ['remove'], examples: ['service rm web'] },
    noOptions,
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      return runActionForEach(session, RemoveServiceDocument, names, options, (name) => ({
        cluster,
        service: name,
      }));
    },
  );
  addSubcommand<{ to?: string; from?: string }>(
    runtime,
    service,
    'accept-move <service>',
    {
      summary: 'Give up the data that a service left behind, or accept a copy that you made',
      isAction: true,
      examples: [
        "service accept-move db --reason 'restored from the backup'",
        'service accept-move db --to cloud03',
      ],
    },
    (command) =>
      command
        .option('--to <node>', 'the node to which you copied its volumes and folders while it was stopped')
        .option('--from <node>', 'the node that you copied from; default: the only one with its data'),
    async (session, [name = ''], options) => {
      const { id: cluster } = await resolveCluster(session);
      const input = { cluster, service: name, to: options.to, from: options.from };
      return runAction(session, AcceptDataMoveDocument, input, options, () => [name]);
    },
  );
  addServiceMove(runtime, service);
  addServicePins(runtime, service);
  addServiceTop(runtime, service);
};
