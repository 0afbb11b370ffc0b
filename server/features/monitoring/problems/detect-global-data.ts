// Detects a global service that runs on a replacement without the data that it had on the old machine. Its tasks have no
// slots, so the inventory records no move for them.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Host } from '../../../hosts/host.ts';
import type { LikelyReplacement } from '../../../hosts/likely-replacements.ts';
import { mutationStep, type NextStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { formatMount } from '../../../swarm/nodes/impact/local-data.ts';
import { hasRun } from '../../../swarm/services/data/inventory/homes.ts';
import { holdsLocalData, isOfMount } from '../../../swarm/services/data/inventory/record.ts';
import type { EmptyStartDeps } from '../../../swarm/services/data/warnings/empty-starts.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import type { DetectedProblem } from './problem.ts';

type Deps = Pick<ClusterDeps, 'clusters' | 'hosts'> & EmptyStartDeps;

/** `replace` is set if the host only seems to replace the old one. */
type Successor = { host: Host; replace?: NextStep };

const detectForService = (
  { clusters, state, dataTracker }: Deps,
  { id, name, clusterId, mounts }: CachedService,
  successors: ReadonlyMap<string, Successor>,
): DetectedProblem[] => {
  const nodes = clusters.find(clusterId)?.nodes;
  const missed = dataTracker.listOfService(clusterId, id).flatMap((record) => {
    const successor = successors.get(record.hostId ?? '');
    if (!successor || record.role === 'ANONYMOUS' || !holdsLocalData(record)) return [];
    const nodeId = successor.host.membership?.nodeId;
    const isOldNodeGone = (nodes?.get(record.nodeId)?.status.state ?? 'DOWN') === 'DOWN';
    const isMounted = mounts.some(({ source }) => source && isOfMount(record, { source }));
    const hasStarted = state.tasks(clusterId, id).some((task) => task.nodeId === nodeId && hasRun(task));
    return isOldNodeGone && isMounted && hasStarted ? [{ record, ...successor }] : [];
  });
  if (missed.length === 0) return [];
  const places = formatNames([...new Set(missed.map(({ host }) => host.name))], 3);
  const data = formatNames([...new Set(missed.map(({ record }) => formatMount(record)))], 3);
  // Data can be given up only once its host is forgotten, which a replacement does.
  const replace = missed.find(({ replace }) => replace)?.replace;
  return [
    {
      kind: 'DATA_LEFT_BEHIND',
      severity: 'ERROR',
      clusterId,
      subject: { kind: 'SERVICE', id, name },
      what: `${name} started on ${places} without its data`,
      summary: 'started without its data',
      since: null,
      cause: `it is a new machine, which lacks the ${data} of the earlier one`,
      next: nextStep(
        `Restore the data on ${places} from a backup while no task of ${name} runs there, then accept it`,
      ),
      alternative: replace
        ? { ...replace, text: 'To accept the data, first complete the replacement' }
        : mutationStep('Accept the data that is there', skep.acceptMove(name), clusterId),
      graceMs: 0,
    },
  ];
};

export const detectGlobalEmptyStarts = (
  deps: Deps,
  likely: readonly LikelyReplacement[],
  suggestReplacing: (pair: LikelyReplacement) => NextStep,
): DetectedProblem[] => {
  const successors = new Map<string, Successor>();
  for (const host of deps.hosts.list()) for (const { id } of host.replaces) successors.set(id, { host });
  for (const pair of likely)
    successors.set(pair.old.id, { host: pair.replacement, replace: suggestReplacing(pair) });
  if (successors.size === 0) return [];
  return deps.clusters
    .list()
    .filter(({ dissolvedAt, readError }) => !dissolvedAt && !readError)
    .flatMap(({ id }) => deps.state.services(id))
    .filter(({ mode }) => mode === 'GLOBAL')
    .flatMap((service) => detectForService(deps, service, successors));
};
