// `skep service`: in Docker's words.
import type { Command } from 'commander';
import { runAction, runForEach } from '../act.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { type CliError, notFoundError, showFound, usageError } from '../complaint.ts';
import { resolveCluster } from '../find.ts';
import {
  RemoveServiceDocument,
  RollbackServiceDocument,
  ScaleServiceDocument,
  ServiceDetailsDocument,
  type ServiceRowFragment,
  ServicesDocument,
  ServiceTasksDocument,
} from '../generated/documents.ts';
import { addPrettyOption, type PrettyOptions, printInspected } from '../inspected.ts';
import {
  addFilterOption,
  addTaskFlags,
  filterRows,
  hasLabel,
  type Labels,
  type ListOptions,
  matchesEnum,
  startsWith,
} from '../list.ts';
import { fetchAllPages } from '../pages.ts';
import { type Column, printList } from '../print.ts';
import { networkNames, withNames } from '../service/network-ids.ts';
import { prettyService } from '../service/pretty.ts';
import { publishedPorts } from '../service/published-ports.ts';
import { withDefaults } from '../service/with-defaults.ts';
import type { Session } from '../session.ts';
import { formatTaskCauses, printTasks } from '../tasks.ts';
import { parseCount } from '../values.ts';
import { addLogs } from './logs.ts';
import { addServiceChanges, addWaitingFlags } from './service-changes.ts';
import { addServiceTop } from './top.ts';

/** Of a job with what is done of it, as docker shows them. */
const replicas = (service: ServiceRowFragment): string => {
  const { runningTasks, desiredTasks, completedTasks, maxReplicasPerNode } = service;
  const now = `${runningTasks ?? '?'}/${desiredTasks ?? '?'}`;
  if (completedTasks !== null)
    return `${now} (${completedTasks}/${service.replicas ?? completedTasks + (desiredTasks ?? 0)} completed)`;
  return maxReplicasPerNode ? `${now} (max ${maxReplicasPerNode} per node)` : now;
};

/** As docker service ls shows them, and docker stack services. */
export const serviceColumns: Column<ServiceRowFragment>[] = [
  ['ID', ({ id }) => id.slice(0, 12)],
  ['NAME', ({ name }) => name],
  ['MODE', ({ mode }) => mode.toLowerCase().replaceAll('_', ' ')],
  ['REPLICAS', replicas],
  // Beside a tag the digest is left out, as docker does; alone it is all that there is.
  [
    'IMAGE',
    ({ image }) => (image?.includes('@') ? image.replace(/(:[^/:@]+)@sha256:.*/, '$1') : (image ?? '')),
  ],
  ['PORTS', ({ ports }) => publishedPorts(ports)],
];

export const addServiceFilter = addFilterOption('id, label, mode or name=web');

const modes = ['REPLICATED', 'GLOBAL', 'REPLICATED_JOB', 'GLOBAL_JOB'];

export const printServices = (
  session: Session,
  services: readonly (ServiceRowFragment & { labels?: Labels })[],
  filter: readonly string[] | undefined,
): void => {
  const found = filterRows(services, filter, ({ id, name, mode, labels = [] }) => ({
    id: startsWith(id),
    name: startsWith(name),
    label: (text) => hasLabel(labels, text),
    mode: matchesEnum(mode, modes),
  }));
  printList(session, found, serviceColumns, ({ id }) => id);
};

const noService = (name: string): CliError =>
  notFoundError(`There is no service ${name}.`, 'List services: skep service ls');

const warnStale = (session: Session, cluster: string): void =>
  session.err(`Warning: Cannot read ${cluster} now; showing the last known state`);

export const addService = (setting: CliRuntime, program: Command): void => {
  const service = addGroup(program, 'service', 'Manage services');

  addSubcommand<ListOptions>(
    setting,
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
      // The table has none, and they may be most of the answer.
      const labels = filter !== undefined || session.format === 'json';
      const services = await fetchAllPages(async (after) => {
        const page = (await session.request(ServicesDocument, { cluster, after, labels })).services;
        isStale ||= page?.stale ?? false;
        return page;
      });
      if (isStale) warnStale(session, name);
      printServices(session, services, filter);
      return 'succeeded';
    },
  );

  addSubcommand<ListOptions>(
    setting,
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
      const looked = [];
      for (const id of names)
        looked.push((await session.request(ServiceTasksDocument, { cluster, id })).service ?? noService(id));
      await showFound(looked, async (services) => {
        if (services.some(({ stale }) => stale)) warnStale(session, name);
        const tasks = services.flatMap((one) => one.tasks ?? []);
        const found = await printTasks(session, tasks, [cluster], options);
        const isPlain = !session.quiet && session.format !== 'json' && session.template === undefined;
        if (isPlain) for (const line of formatTaskCauses(found)) session.err(line);
      });
      return 'succeeded';
    },
  );

  addSubcommand<PrettyOptions>(
    setting,
    service,
    'inspect <service...>',
    {
      summary: 'Display detailed information on services',
      template: 'short',
      examples: ['service inspect web', "service inspect --format '{{json .Endpoint}}' web"],
    },
    addPrettyOption,
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      const looked = [];
      for (const id of names)
        looked.push(
          (await session.request(ServiceDetailsDocument, { cluster, id })).service ?? noService(id),
        );
      const networks = options.pretty ? await networkNames(session, cluster) : new Map<string, string>();
      await showFound(looked, (found) =>
        printInspected(
          session,
          found,
          options,
          ({ docker }) => withDefaults(Object(docker)),
          ({ docker }) => prettyService(withNames(withDefaults(Object(docker)), networks)),
          // Docker's fields, and those that Skep had first.
          ({ docker, ...told }) => ({ ...withDefaults(Object(docker)), ...told }),
        ),
      );
      return 'succeeded';
    },
  );

  addLogs(setting, service, 'service');

  addServiceChanges(setting, service);

  addSubcommand<{ deadline?: number; detach?: boolean }>(
    setting,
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
        services.map(({ service: name, replicas }) => `${name} scaled to ${replicas}`),
      );
    },
  );

  addSubcommand<{ deadline?: number; detach?: boolean }>(
    setting,
    service,
    'rollback <service>',
    {
      summary: 'Revert the last change of a service',
      isAction: true,
      examples: ['service rollback web'],
    },
    addWaitingFlags,
    async (session, [name = ''], options) => {
      const { id: cluster } = await resolveCluster(session);
      const input = { cluster, service: name, deadlineSeconds: options.deadline, detach: options.detach };
      return runAction(session, RollbackServiceDocument, input, options, () => [name]);
    },
  );

  addSubcommand(
    setting,
    service,
    'rm <service...>',
    { summary: 'Remove services', isAction: true, aliases: ['remove'], examples: ['service rm web'] },
    noOptions,
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      return runForEach(session, names, options, (name, own) =>
        runAction(session, RemoveServiceDocument, { cluster, service: name }, own, () => [name]),
      );
    },
  );
  addServiceTop(setting, service);
};
