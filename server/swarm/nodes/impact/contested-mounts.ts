// Finds the mounts that get a second writer when a service is scaled up. All functions are pure.
import { createEligibilityTest, isSchedulable } from './cluster-model.ts';
import { expandSource, isSharedOn, type StorageMount } from './local-data.ts';
import type { ImpactService, ImpactState, ImpactTask } from './state.ts';

/** `tasks` has only the service's own tasks that are on a node. */
type Placement = Pick<ImpactState, 'nodes' | 'resources'> & { tasks: readonly Pick<ImpactTask, 'nodeId'>[] };

export const findContestedMounts = (
  { nodes, tasks, resources }: Placement,
  service: ImpactService,
  replicas: number,
): StorageMount[] => {
  const occupied = new Set(tasks.map(({ nodeId }) => nodeId));
  const node = nodes.find(({ id }) => occupied.has(id));
  // Replicas that already share a volume are made for that.
  if (!node || occupied.size < tasks.length) return [];
  const candidates = nodes.filter(isSchedulable).filter(createEligibilityTest(service));
  const free = candidates.filter(({ id }) => !occupied.has(id));
  const allowsTwoPerNode = service.maxReplicas !== 1 && !service.hostPorts?.length;
  // The scheduler first gives one task to each node that has none.
  const sharesNode = allowsTwoPerNode && candidates.length > 0 && replicas - tasks.length > free.length;
  const reported = resources.get(node.id);
  const isSingle = tasks.length === 1;
  return service.mounts.filter((mount) => {
    const source = expandSource(mount.source, { service, node, slot: null });
    if (!mount.isExclusive || mount.source.includes('.Slot') || reported?.paths.get(source) === 'SPECIAL')
      return false;
    if (isSharedOn(mount, source, reported) && !mount.source.includes('.Node'))
      return isSingle && (sharesNode || free.length > 0);
    // A folder that several replicas mount may be shared in a way that the agent cannot see.
    return sharesNode && (isSingle || mount.kind === 'VOLUME');
  });
};
