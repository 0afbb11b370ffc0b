// Reads the pins of a node from the engine, with the tasks and services that decide about their holds.
import * as z from 'zod/mini';
import { getStopGraceSeconds } from '../../shared/service-defaults.ts';
import { getPinnedNameOfLabel } from '../../shared/service-pins.ts';
import type { ServiceSpec } from '../../shared/service-spec.ts';
import type { Engine, EngineNode, EngineService } from '../engine/engine.ts';
import { nodeSchema } from '../engine/engine-schemas.ts';
import { isOldWriter, type PinFacts, type PinTask } from './plan.ts';

export type PinnedNode = {
  node: EngineNode;
  /** Docker's state: `ready`, `down`, `unknown` or `disconnected`. */
  state: string;
  /** The names of the pinned services, in lower case. */
  serviceNames: string[];
};

export type ServiceFacts = Omit<
  PinFacts,
  'isHeld' | 'isReleasedByUser' | 'downEvidence' | 'heldForMs' | 'stoppingForMs'
>;

const statusSchema = z.object({ Status: z.object({ State: z.string() }) });

const taskSchema = z.object({
  ID: z.string(),
  ServiceID: z.nullish(z.string()),
  CreatedAt: z.string(),
  Slot: z.nullish(z.number()),
  DesiredState: z.string(),
  Status: z.object({
    State: z.string(),
    ContainerStatus: z.nullish(z.object({ PID: z.nullish(z.number()) })),
  }),
  Spec: z.nullish(z.looseObject({})),
});

export const toPinnedNode = (raw: unknown): PinnedNode => {
  const node = nodeSchema.parse(raw);
  return {
    node,
    state: statusSchema.parse(raw).Status.State,
    serviceNames: Object.entries(node.Spec.Labels).flatMap(
      ([key, value]) => getPinnedNameOfLabel({ key, value }) ?? [],
    ),
  };
};

const getGraceMs = (spec: unknown): number => getStopGraceSeconds(spec as ServiceSpec) * 1_000;

/** Omits the attachments of standalone containers, which belong to no service. */
export const readNodeTasks = async (
  engine: Engine,
  nodeId: string,
): Promise<(PinTask & { serviceId: string })[]> =>
  (await engine.nodeTasks(nodeId)).flatMap((raw) => {
    const { ID, ServiceID, CreatedAt, Slot, DesiredState, Status, Spec } = taskSchema.parse(raw);
    if (!ServiceID) return [];
    return {
      id: ID,
      serviceId: ServiceID,
      slot: Slot ?? 0,
      createdAtMs: Date.parse(CreatedAt),
      state: Status.State,
      desiredState: DesiredState,
      hasProcess: (Status.ContainerStatus?.PID ?? 0) > 0,
      graceMs: getGraceMs({ TaskTemplate: Spec }),
    };
  });

const findService = (services: readonly EngineService[], name: string): EngineService | undefined =>
  services.find(({ Spec }) => Spec.Name.toLowerCase() === name);

/**
 * Returns the facts of the node's pinned services, by their names in lower case.
 * @param heldNames these services are looked up even if Swarm has deleted their tasks on the node.
 */
export const readServiceFacts = async (
  engine: Engine,
  nodeId: string,
  heldNames: readonly string[],
): Promise<(serviceName: string) => ServiceFacts> => {
  const tasks = await readNodeTasks(engine, nodeId);
  const ids = [...new Set(tasks.map(({ serviceId }) => serviceId))];
  // The engine's filter by name is case-sensitive, and a label does not have the case of the name.
  const ofTasks = ids.length === 0 ? [] : await engine.serviceList({ id: ids });
  const services = heldNames.every((name) => findService(ofTasks, name))
    ? ofTasks
    : await engine.serviceList(null);
  const hasRemovedWriter = tasks.some(
    (task) => isOldWriter(task) && !services.some(({ ID }) => ID === task.serviceId),
  );
  return (name) => {
    const service = findService(services, name);
    const spec = (service?.Spec ?? {}) as ServiceSpec;
    return {
      tasks: tasks.filter(({ serviceId }) => serviceId === service?.ID),
      isUpdating: ['updating', 'rollback_started'].includes(service?.UpdateStatus?.State ?? ''),
      allowsConcurrentWriters: spec.Labels?.['skep.concurrent-writers']?.toLowerCase() === 'true',
      hasRemovedWriter,
      graceMs: getGraceMs(spec),
    };
  };
};
