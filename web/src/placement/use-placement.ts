// Loads where the tasks, local data and pins of a cluster's services are, and which service is highlighted.
import { useEffect, useMemo, useState } from 'react';
import { ServicePlacementsDocument } from '../../generated/documents.ts';
import { useStaleSince } from '../frame/staleness.tsx';
import { useLiveList } from '../live/live.tsx';
import type { ApiError } from '../live/transport.ts';
import type { Machine } from '../nodes/machine.ts';
import { useQueryParam } from '../ui/use-query-param.ts';
import { groupTasksByNode, type PlacedService, type Placement } from './group-tasks.ts';

export type LivePlacement = Placement & {
  clusterId: string;
  /** Undefined until they have been read. */
  services: readonly PlacedService[] | undefined;
  /** Whether a node without tasks is known to have none. */
  isComplete: boolean;
  isStale: boolean;
  errors: readonly ApiError[];
  loading: boolean;
  reload: () => void;
  /** The highlighted service. Its name is stored in the URL. */
  selected: PlacedService | null;
  select: (name: string | null) => void;
};

const noMachines: readonly Machine[] = [];
const minPollSeconds = 5;
const maxPollSeconds = 30;
const polledTasksPerSecond = 300;

const getPollSeconds = (services: readonly PlacedService[]): number => {
  const taskCount = services.reduce((sum, { tasks }) => sum + (tasks?.length ?? 0), 0);
  return Math.min(maxPollSeconds, Math.max(minPollSeconds, Math.round(taskCount / polledTasksPerSecond)));
};

/**
 * An event refetches only its service. The list is also polled, less often the larger it is, because no event is
 * emitted when a task moves while the number of running tasks stays the same.
 *
 * @param machines empty if the viewer cannot read nodes. Only Docker's state of a node counts then.
 */
export const usePlacement = (clusterId: string, machines: readonly Machine[] = noMachines): LivePlacement => {
  const [pollSeconds, setPollSeconds] = useState(minPollSeconds);
  const { items: services, ...query } = useLiveList(
    ServicePlacementsDocument,
    { cluster: clusterId },
    (data) => data.services,
    { topics: ['service'], partialTopic: 'service', pollSeconds },
  );
  useEffect(() => setPollSeconds(getPollSeconds(services ?? [])), [services]);
  const placement = useMemo(() => {
    const downNodeIds = machines.flatMap(({ node }) => (node?.health.state === 'DOWN' ? node.id : []));
    return groupTasksByNode(services ?? [], new Set(downNodeIds));
  }, [services, machines]);
  const [selectedName, select] = useQueryParam('service');
  const staleSince = useStaleSince('services');
  return {
    ...placement,
    ...query,
    clusterId,
    services,
    isComplete: services?.every(({ tasks }) => tasks !== null) ?? false,
    isStale: staleSince !== null || query.errors.length > 0 || (services ?? []).some(({ stale }) => stale),
    selected: services?.find(({ name }) => name === selectedName) ?? null,
    select,
  };
};
