// Finds the nodes on which the write of a label can stop tasks. Every change of an active node makes Swarm add up the
// reservations of its tasks, and reject those that do not fit. Before Engine 29.6.0, that sum includes finished jobs,
// whose room the scheduler has given to other tasks (swarmkit manager/orchestrator/constraintenforcer).

import { formatNames } from '../../../../../shared/format-names.ts';
import { formatFixedVersions, hasEngineFault } from '../../../../hosts/preflight/engine-faults.ts';
import type { Hosts } from '../../../../hosts/registry.ts';
import type { Guard, Warning } from '../../../../operations/operation.ts';
import { serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../clusters/cluster.ts';
import { needsItsData } from '../../../nodes/impact/local-data.ts';
import { getTaskRequirements } from '../../../tasks/task-requirements.ts';
import { hasNotEnded, isEnding, type Task } from '../../../tasks/tasks.ts';
import type { CachedService, SwarmState } from '../../state.ts';
import { listCachedMounts } from '../service-data.ts';
import { listNodesToRelabel } from './labels.ts';

type State = Pick<SwarmState, 'services' | 'tasks'>;
type Deps = { hosts: Pick<Hosts, 'find'>; state: State };
type Reservation = { service: CachedService; task: Task; nanoCpus: number; memoryBytes: number };

type OverbookedNode = {
  node: ObservedNode;
  jobNames: string[];
  /** Swarm rejects only tasks with a reservation. These services have such a task on the node. */
  services: CachedService[];
};

const listReservations = (state: State, services: readonly CachedService[]): Reservation[] =>
  services.flatMap((service) =>
    state.tasks(service.clusterId, service.id).flatMap((task) => {
      if (task.nodeId === null || isEnding(task)) return [];
      const { nanoCpus, memoryBytes } = getTaskRequirements(task.spec, []);
      return nanoCpus + memoryBytes > 0 ? { service, task, nanoCpus, memoryBytes } : [];
    }),
  );

const exceedsNode = (reservations: readonly Reservation[], { resources }: ObservedNode): boolean =>
  reservations.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0) > resources.memoryBytes ||
  reservations.reduce((sum, { nanoCpus }) => sum + nanoCpus, 0) > Math.round(resources.cpus * 1e9);

export const listOverbookedNodes = (
  state: State,
  { id, nodes }: Pick<Cluster, 'id' | 'nodes'>,
): OverbookedNode[] => {
  const jobs = state.services(id).filter(({ mode }) => mode.endsWith('_JOB'));
  const finished = listReservations(state, jobs).filter(({ task }) => !hasNotEnded(task));
  // The leader does the counting, and any manager can become the leader.
  const hasFault = ({ role, engineVersion }: ObservedNode): boolean =>
    role === 'MANAGER' && hasEngineFault(engineVersion, 'JOB_RESERVATIONS');
  if (finished.length === 0 || ![...nodes.values()].some(hasFault)) return [];
  const live = listReservations(state, state.services(id)).filter(({ task }) => hasNotEnded(task));
  return [...new Set(finished.flatMap(({ task }) => nodes.get(task.nodeId ?? '') ?? []))].flatMap((node) => {
    const isOnNode = ({ task }: Reservation): boolean => task.nodeId === node.id;
    const [ofJobs, ofOthers] = [finished.filter(isOnNode), live.filter(isOnNode)];
    if (node.availability !== 'ACTIVE' || !exceedsNode([...ofJobs, ...ofOthers], node)) return [];
    return {
      node,
      jobNames: [...new Set(ofJobs.map(({ service }) => service.name))],
      services: [...new Set(ofOthers.map(({ service }) => service))],
    };
  });
};

/** Returns the overbooked nodes whose label a pin on these hosts adds or removes. */
export const listOverbookedPinNodes = (
  { hosts, state }: Deps,
  cluster: Cluster,
  serviceName: string,
  hostIds: readonly string[],
): OverbookedNode[] => {
  const written = listNodesToRelabel(hosts, cluster, serviceName, hostIds);
  return listOverbookedNodes(state, cluster).filter(({ node }) => written.includes(node));
};

export const describeOverbooking = ({ node, jobNames, services }: OverbookedNode): string => {
  const names = services.map(({ name }) => name);
  const harm = names.length > 0 ? `restart ${formatNames(names, 3)}` : 'run a job again';
  return `Docker still counts the reservations of the finished runs of ${formatNames(jobNames, 3)}, so any change of ${node.hostname}, such as the label of a pin, can ${harm}`;
};

export const suggestFreeing = ({ jobNames }: OverbookedNode): NextStep =>
  nextStep(
    `Upgrade the managers to Engine ${formatFixedVersions('JOB_RESERVATIONS')}, or remove the finished ${jobNames.length === 1 ? 'job' : 'jobs'}`,
    skep.removeServices(jobNames),
  );

/** A task with local data that Swarm rejects may start on another node, which is a safety check. */
export const checkOverbookedNodes = (
  deps: Deps,
  cluster: Cluster,
  serviceName: string,
  hostIds: readonly string[],
): { guards: Guard[]; warnings: Warning[] } => {
  const [guards, warnings]: [Guard[], Warning[]] = [[], []];
  for (const overbooked of listOverbookedPinNodes(deps, cluster, serviceName, hostIds)) {
    const finding = withMessage({
      title: describeOverbooking(overbooked),
      nextSteps: [suggestFreeing(overbooked)],
    });
    const subjects = overbooked.services
      .filter((service) =>
        needsItsData({ mounts: listCachedMounts(service, deps.state.tasks(cluster.id, service.id)) }),
      )
      .map(({ id, name }) =>
        serviceSubject({ serviceId: id, name }, 'may restart, and without a pin on another node'),
      );
    if (subjects.length > 0) guards.push({ guard: 'LOCAL_DATA', ...finding, subjects });
    else warnings.push({ code: 'MAY_RESTART', target: overbooked.node.id, ...finding });
  }
  return { guards, warnings };
};
