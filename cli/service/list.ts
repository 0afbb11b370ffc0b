// `skep service ls`, whose table `skep stack services` also prints.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { type ServiceRowFragment, ServicesDocument } from '../generated/documents.ts';
import {
  addFilterOption,
  filterRows,
  hasLabel,
  type Labels,
  type ListOptions,
  matchesEnum,
  startsWith,
} from '../list-filters.ts';
import { type Column, printList } from '../output/print.ts';
import { fetchAllPages } from '../pagination.ts';
import { resolveCluster } from '../resolve-names.ts';
import { formatPublishedPorts } from '../service/published-ports.ts';
import type { Session } from '../session.ts';
import { warnStale } from '../stale.ts';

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

export const addServiceList = (runtime: CliRuntime, service: Command): void => {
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
};
