// Follows the tasks that the nodes of one cluster reject, and derives the faults of these nodes.
import { isLaterRun } from '../../../hosts/engine-run.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import type { TaskFault } from '../../../swarm/clusters/health/node-faults.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { isPullError } from '../../../swarm/tasks/pull-error.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import {
  addRejection,
  confirmRejections,
  isRejection,
  isRepeated,
  type NodeRejections,
  needsRegistry,
  noteStartsElsewhere,
  removeAvoided,
  removeDisproved,
  restoreRejections,
} from './rejections.ts';
import type { RegistryTester } from './test-registry.ts';

/** The pause between tests of a registry that a node cannot reach, and of one that it could. */
const retestMs = 15_000;
const passedTestMs = 60_000;
const maxConcurrentTests = 20;

export type RejectionDeps = Pick<ClusterDeps, 'hosts' | 'clock' | 'log'> & {
  state: SwarmState;
  registryTester: RegistryTester;
};

type Suspect = Pick<TaskFault, 'registry' | 'engineRun'> & { rejections: NodeRejections; retestAtMs: number };

export type RejectionTracker = ReturnType<typeof createRejectionTracker>;

/** @param initial has the faults that an earlier process stored. */
export const createRejectionTracker = (
  { hosts, state, registryTester, clock, log }: RejectionDeps,
  initial: Cluster,
) => {
  const clusterId = initial.id;
  const suspects = new Map<string, Suspect>();
  const testedNodeIds = new Set<string>();
  /** By service id. It is null until the first read, whose rejections may be from a fault that has long ended. */
  let knownTasks: Map<string, readonly Task[]> | null = null;
  let hasChanges = true;
  for (const { id, faults } of initial.nodes.values()) {
    if (!faults?.tasks) continue;
    const { tasks, registry, engineRun } = faults.tasks;
    const rejections = restoreRejections(tasks, clock.monotonicMs());
    suspects.set(id, { rejections, registry, engineRun, retestAtMs: 0 });
  }

  const createSuspect = (nodeId: string): Suspect => {
    const run = hosts.findByMember(nodeId)?.engineRun;
    const engineRun = run ? { bootId: run.bootId, marker: run.marker } : null;
    return { rejections: new Map(), registry: null, engineRun, retestAtMs: 0 };
  };

  const getSuspect = (nodeId: string): Suspect => {
    const known = suspects.get(nodeId);
    if (known) return known;
    const suspect = createSuspect(nodeId);
    suspects.set(nodeId, suspect);
    return suspect;
  };

  const readService = ({ nodes }: Cluster, service: Service, tasks: readonly Task[]): void => {
    const countedIds = new Set(
      knownTasks?.get(service.id)?.flatMap((task) => (isRejection(task) ? task.id : [])),
    );
    for (const task of knownTasks ? tasks.filter(isRejection) : []) {
      const node = nodes.get(task.nodeId ?? '');
      // A full disk causes all kinds of errors, which end with it.
      if (node && !node.faults?.disk && !countedIds.has(task.id))
        addRejection(getSuspect(node.id).rejections, service, task, clock.monotonicMs());
    }
    for (const task of tasks) {
      const suspect = suspects.get(task.nodeId ?? '');
      if (suspect) removeDisproved(suspect.rejections, task);
    }
    for (const [nodeId, { rejections }] of suspects) {
      const rejection = rejections.get(service.id);
      if (rejection) noteStartsElsewhere(rejection, nodeId, service, tasks);
    }
  };

  const readTasks = async (cluster: Cluster): Promise<void> => {
    hasChanges = false;
    const current = new Map<string, readonly Task[]>();
    await mapInSlices(state.services(clusterId), (service) => {
      const tasks = state.tasks(clusterId, service.id);
      current.set(service.id, tasks);
      if (tasks !== knownTasks?.get(service.id)) readService(cluster, service, tasks);
    });
    knownTasks = current;
    for (const [nodeId, { rejections }] of suspects)
      for (const serviceId of rejections.keys()) {
        const [service, node] = [state.service(clusterId, serviceId), cluster.nodes.get(nodeId)];
        if (!service) rejections.delete(serviceId);
        else if (node) removeAvoided(rejections, service, node);
      }
  };

  /** Without an agent that reports restarts, only the node's absence shows one. */
  const hasRestarted = ({ id, status }: ObservedNode, { engineRun }: Suspect): boolean => {
    const current = hosts.findByMember(id)?.engineRun;
    if (engineRun?.marker === undefined && status.state === 'DOWN') return true;
    if (!engineRun || !current) return false;
    const before = { bootId: engineRun.bootId, marker: engineRun.marker, restartedAt: null };
    return isLaterRun(before, { ...current, marker: current.marker ?? before.marker });
  };

  const testRegistry = async (cluster: Cluster, nodeId: string, suspect: Suspect): Promise<void> => {
    const { rejections, registry } = suspect;
    if (registry) {
      if (clock.monotonicMs() < suspect.retestAtMs) return;
      if (await registryTester.hasRecovered(nodeId, registry))
        for (const rejection of rejections.values())
          if (needsRegistry(rejection, registry)) rejections.delete(rejection.serviceId);
    } else {
      const due = [...rejections.values()].find(
        (rejection) =>
          isPullError(rejection.error) &&
          isRepeated(rejection) &&
          rejection.lastAtMs - (rejection.testedAtMs ?? Number.NEGATIVE_INFINITY) > passedTestMs,
      );
      if (!due?.image) return;
      due.testedAtMs = clock.monotonicMs();
      suspect.registry = await registryTester.findFault(cluster, nodeId, due.image);
    }
    suspect.retestAtMs = clock.monotonicMs() + retestMs;
  };

  /** A test can take most of a minute, so nothing waits for it. */
  const startRegistryTest = (cluster: Cluster, nodeId: string, suspect: Suspect): void => {
    if (testedNodeIds.has(nodeId) || testedNodeIds.size >= maxConcurrentTests) return;
    testedNodeIds.add(nodeId);
    void testRegistry(cluster, nodeId, suspect)
      .catch((err: unknown) => log.error({ err, node: nodeId }, 'a registry could not be tested'))
      .finally(() => testedNodeIds.delete(nodeId));
  };

  const findFault = (node: ObservedNode, suspect: Suspect): TaskFault | null => {
    const { rejections, engineRun } = suspect;
    if (![...rejections.values()].some((rejection) => needsRegistry(rejection, suspect.registry)))
      suspect.registry = null;
    const confirmed = confirmRejections(rejections, suspect.registry, clock.monotonicMs());
    if (confirmed.length === 0) return null;
    const stored = node.faults?.tasks;
    // Further rejections of the same services cause no write.
    const isStored =
      stored?.tasks.length === confirmed.length &&
      stored.tasks.every(({ serviceId, error }) => rejections.get(serviceId)?.error === error) &&
      stored.engineRun?.marker === engineRun?.marker;
    if (stored && isStored) return stored;
    return {
      cause: 'TASKS_REJECTED',
      since: stored?.since ?? clock.now().toISOString(),
      tasks: confirmed.map(({ serviceId, image, error, createdAt }) => ({
        serviceId,
        image,
        error,
        createdAt,
      })),
      registry: confirmed.some((item) => needsRegistry(item, suspect.registry)) ? suspect.registry : null,
      engineRun,
    };
  };

  return {
    noteChange: (): void => {
      hasChanges = true;
    },
    /** Returns the faults of the nodes that have rejected tasks, by node id. */
    update: async (cluster: Cluster): Promise<Map<string, TaskFault | null>> => {
      if (hasChanges && state.readAt(clusterId).tasks !== null) await readTasks(cluster);
      const faults = new Map<string, TaskFault | null>();
      for (const [id, suspect] of suspects) {
        const node = cluster.nodes.get(id);
        const isReset = !node || node.availability === 'DRAIN' || hasRestarted(node, suspect);
        if (isReset) suspects.set(id, createSuspect(id));
        faults.set(id, isReset ? null : findFault(node, suspect));
        // A suspect stays until the end of its fault is stored, so that a failed write is repeated.
        if (!isReset && suspect.rejections.size > 0) startRegistryTest(cluster, id, suspect);
        else if (!node?.faults?.tasks) suspects.delete(id);
      }
      return faults;
    },
  };
};
