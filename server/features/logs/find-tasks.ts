// Which tasks are meant by a task, a service, a stack or a node, and where each ran.

import type { Clock } from '../../../shared/clock.ts';
import { Failure } from '../../platform/failure.ts';
import { isInStacks, stackNamed } from '../../swarm/clusters/object-rules/stack-scope.ts';
import type { Clusters } from '../../swarm/clusters/registry.ts';
import { hasNotEnded, type Task } from '../../swarm/nodes/tasks.ts';
import type { ReadServices } from '../../swarm/services/read.ts';
import type { SwarmState } from '../../swarm/services/state.ts';

/** One of the four; the node by its id. `stacks`: those that the caller is limited to; null: none. */
export type Selection = {
  kind: 'TASK' | 'SERVICE' | 'STACK' | 'NODE';
  ref: string;
  stacks: readonly string[] | null;
};

/** A task that has or had a container. */
export type PlacedTask = {
  id: string;
  serviceId: string;
  /** `web`; its id where the service is gone. */
  service: string;
  slot: number | null;
  nodeId: string;
  /** Hostname of the node. */
  node: string;
  createdAt: Date;
  isRunning: boolean;
};

export type TaskDeps = { clusters: Clusters; services: ReadServices; state: SwarmState; clock: Clock };

export type FindTasks = {
  /** Newest first. Where no manager answers, as they were read last. @throws Failure NOT_FOUND, or of reading services */
  now(clusterId: string, selection: Selection): Promise<PlacedTask[]>;
  /** As they were read last. */
  known(clusterId: string, selection: Selection): PlacedTask[];
};

/** Before there is a container; a rejected task never had one that ran. */
const withoutContainer = ['NEW', 'ALLOCATED', 'PENDING', 'ASSIGNED', 'ACCEPTED', 'PREPARING', 'REJECTED'];

const hints: Record<Selection['kind'], string> = {
  TASK: 'list the tasks of a service: skep service ps SERVICE',
  SERVICE: 'list services: skep service ls',
  STACK: 'list services: skep service ls',
  NODE: 'list nodes: skep node ls',
};

/** After a start of the server its agents come back, and the clusters are read. */
const readWithinMs = 10_000;

/** `web.1` is the task of that slot that runs, or the newest one. */
const slotOf = (ref: string): { service: string; slot: number } | null => {
  const [, service, slot] = /^(.+)\.(\d+)$/.exec(ref) ?? [];
  return service === undefined ? null : { service, slot: Number(slot) };
};
const newestOf = (tasks: readonly Task[], slot: number): Task[] => {
  const own = tasks
    .filter((task) => task.slot === slot)
    .sort((a, b) => b.createdAt.localeCompare(a.createdAt));
  return [own.find(hasNotEnded) ?? own[0]].filter((task) => task !== undefined);
};

export const createFindTasks = ({ clusters, services, state, clock }: TaskDeps): FindTasks => {
  /** Null: there is no such thing. */
  const select = (clusterId: string, { kind, ref, stacks }: Selection): readonly Task[] | null => {
    const isSeen = ({ serviceId }: Task): boolean => {
      const service = serviceId === null ? null : state.service(clusterId, serviceId);
      return stacks === null || (service != null && isInStacks(stacks, service));
    };
    if (kind === 'NODE') return state.tasks(clusterId).filter((task) => task.nodeId === ref && isSeen(task));
    if (kind === 'STACK') {
      const members = state
        .services(clusterId)
        .filter((service) => stackNamed(service) === ref && isInStacks(stacks, service));
      return members.length === 0 ? null : members.flatMap(({ id }) => state.tasks(clusterId, id));
    }
    const slot = kind === 'TASK' ? slotOf(ref) : null;
    const named = state.service(clusterId, slot?.service ?? ref);
    const service = named && isInStacks(stacks, named) ? named : null;
    if (kind === 'SERVICE') return service && state.tasks(clusterId, service.id);
    // The number of a slot is no beginning of an id.
    if (slot) return service && newestOf(state.tasks(clusterId, service.id), slot.slot);
    // A full name ends with the id.
    const id = ref.split('.').at(-1) ?? ref;
    const found = state.tasks(clusterId).filter((task) => task.id.startsWith(id) && isSeen(task));
    if (found.length > 1)
      throw new Failure('AMBIGUOUS_REFERENCE', `${ref} fits ${found.length} tasks`, 'use the full id');
    return found.length === 0 ? null : found;
  };

  const place = (clusterId: string, tasks: readonly Task[]): PlacedTask[] =>
    tasks
      .flatMap((task): PlacedTask[] => {
        const { id, slot, nodeId, createdAt } = task;
        const serviceId = task.serviceId ?? '';
        if (nodeId === null || withoutContainer.includes(task.state)) return [];
        const service = state.service(clusterId, serviceId)?.name ?? serviceId;
        const node = clusters.find(clusterId)?.nodes.get(nodeId)?.hostname ?? nodeId;
        const isRunning = hasNotEnded(task);
        return [{ id, serviceId, service, slot, nodeId, node, createdAt: new Date(createdAt), isRunning }];
      })
      .sort((a, b) => b.createdAt.getTime() - a.createdAt.getTime());

  return {
    now: async (clusterId, selection) => {
      const { kind, ref } = selection;
      const service = kind === 'SERVICE' ? ref : kind === 'TASK' ? slotOf(ref)?.service : undefined;
      const isKnown = (): boolean => state.readAt(clusterId).tasks !== null;
      for (let waited = 0; ; waited += 100) {
        try {
          // What is read is known from then on.
          if (service !== undefined) await services.one(clusterId, service);
          else if (!isKnown())
            throw new Failure('CLUSTER_UNREACHABLE', 'the tasks of this cluster could not be read yet');
          break;
        } catch (error) {
          if (!(error instanceof Failure)) throw error;
          // Without a leader logs are worth most, and where the tasks are is still known.
          if (isKnown()) break;
          if (error.code !== 'CLUSTER_UNREACHABLE' || waited >= clock.workTimeoutMs(readWithinMs))
            throw error;
          await clock.delay(100);
        }
      }
      const tasks = select(clusterId, selection);
      const named = state.service(clusterId, ref);
      if (tasks === null && kind === 'TASK' && named && isInStacks(selection.stacks, named))
        throw new Failure('NOT_FOUND', `${ref} is a service`, `name one of its tasks, such as ${ref}.1`);
      if (tasks === null)
        throw new Failure('NOT_FOUND', `there is no ${kind.toLowerCase()} ${ref}`, hints[kind]);
      return place(clusterId, tasks);
    },
    known: (clusterId, selection) => place(clusterId, select(clusterId, selection) ?? []),
  };
};
