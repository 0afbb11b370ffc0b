// Reads the changes to a cluster's services and tasks, and caches all of them in memory.
import type { AnnotatedService } from '../../../protocol/results/services.ts';
import type { Clock } from '../../../shared/clock.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import type { ExplainKills } from '../tasks/out-of-memory.ts';
import { parseTasks } from '../tasks/tasks.ts';
import { createServiceMark, getValidMark, type ServiceMark } from './service-marks.ts';
import type { WritableSwarmState } from './state.ts';
import { engineServiceSchema, type Service } from './swarm-service.ts';

/** If `gone` is null, any service that is not in `found` does not exist. */
export type ChangedServices = {
  found: readonly Service[];
  gone: readonly string[] | null;
  acknowledge(): void;
};

/** Receives each service that was added to the state, and the engine's JSON of it. */
export type OnServiceRead = (clusterId: string, service: Service, raw: AnnotatedService) => void;

export type ReadChanges = ReturnType<typeof createReadChanges>;

/**
 * The version marks that agents sent with their data, by service id. `isWhole` means that all services were
 * read once.
 */
type Marks = { services: Map<string, ServiceMark>; tasks: Map<string, string>; isWhole: boolean };
/** @param getMark returns an empty mark if the agent must send the data again. */
const toKnownMarks = (ids: readonly string[], getMark: (id: string) => string): Record<string, string> =>
  Object.fromEntries(ids.map((id) => [id, getMark(id)]));

/** The limit for one engine call. 1,000 tasks are 1 MB. */
const maxTasks = 1_000;
/** The ids are part of the URL, which a proxy in front of the engine may limit to 8 kB. */
export const maxServicesById = 200;

export const createReadChanges = ({
  state,
  explainKills,
  onRead,
  clock,
  ...deps
}: ManagerDeps & {
  state: WritableSwarmState;
  explainKills: ExplainKills;
  onRead: OnServiceRead;
  clock: Clock;
}) => {
  const clusters = new Map<string, Marks>();
  deps.clusters.onForgotten((clusterId) => void clusters.delete(clusterId));
  const getMarks = (clusterId: string): Marks => {
    const marks = clusters.get(clusterId) ?? { services: new Map(), tasks: new Map(), isWhole: false };
    clusters.set(clusterId, marks);
    return marks;
  };

  /** Splits the services into batches, so that neither a request nor a response is large. */
  const splitIntoBatches = (clusterId: string, services: readonly string[]): string[][] => {
    const groups: string[][] = [];
    let tasks = maxTasks;
    for (const id of services) {
      const taskCount = Math.max(
        1,
        state.tasks(clusterId, id).length,
        state.service(clusterId, id)?.desiredTasks ?? 0,
      );
      if (tasks + taskCount > maxTasks || groups.at(-1)?.length === maxServicesById) {
        groups.push([]);
        tasks = 0;
      }
      tasks += taskCount;
      groups.at(-1)?.push(id);
    }
    return groups;
  };

  const readTasks = async (clusterId: string, services: string[], timeoutMs?: number): Promise<void> => {
    const at = clock.now();
    const marks = getMarks(clusterId).tasks;
    const hasTasks = (id: string): boolean => state.tasks(clusterId, id).length > 0;
    const body = {
      kind: 'ReadServiceTasks',
      services,
      known: toKnownMarks(services, (id) => (hasTasks(id) && marks.get(id)) || ''),
    } as const;
    const { tasks: changed, of } = await queryManager(deps, clusterId, body, timeoutMs);
    const tasks = parseTasks(changed);
    const ids = new Map(Object.entries(of).map(([id, entry]) => [id, entry.ids]));
    const storedIds = state.keepTasks(clusterId, { found: tasks, of: ids, at });
    for (const id of storedIds) marks.set(id, of[id]?.mark ?? '');
    // Not awaited, so that an agent that is slow to explain a killed task blocks nothing.
    void explainKills(tasks).then((explained) => {
      const killed = explained.filter((task, index) => task !== tasks[index]);
      if (killed.length > 0) state.explainTasks(clusterId, killed);
    });
  };

  return {
    /**
     * Reads the services that changed since the last `acknowledge`, or those in `ids`.
     * @throws Failure from `queryManager`
     */
    services: async (clusterId: string, ids: readonly string[] | null): Promise<ChangedServices> => {
      const at = clock.now();
      const marks = getMarks(clusterId);
      const isWhole = ids === null;
      const isFirst = isWhole && !marks.isWhole;
      const queriedIds = ids ?? [
        ...new Set([...marks.services.keys(), ...state.services(clusterId).map(({ id }) => id)]),
      ];
      const body = {
        kind: 'ReadServices',
        ids,
        known: isFirst
          ? {}
          : toKnownMarks(queriedIds, (id) =>
              getValidMark(marks.services.get(id), state.service(clusterId, id)),
            ),
      } as const;
      const response = await queryManager(deps, clusterId, body);
      const found = await mapInSlices(response.services, (service) => engineServiceSchema.parse(service));
      const foundIds = new Set(found.map(({ id }) => id));
      const gone = (!isFirst && response.gone) || queriedIds.filter((id) => !foundIds.has(id));
      state.keepServices(clusterId, { found, gone, at, isWhole });
      for (const [index, raw] of response.services.entries()) onRead(clusterId, found[index] as Service, raw);
      return {
        found,
        gone: isFirst ? null : gone,
        acknowledge: () => {
          marks.isWhole ||= isWhole;
          for (const service of found) {
            const mark = response.marks?.[service.id];
            if (mark !== undefined) marks.services.set(service.id, createServiceMark(mark, service));
          }
          for (const id of gone) {
            marks.services.delete(id);
            marks.tasks.delete(id);
          }
        },
      };
    },
    /** Makes the next read return all tasks, whatever their versions. */
    forgetTasks: (clusterId: string): void => clusters.get(clusterId)?.tasks.clear(),
    /**
     * Reads the tasks of these services.
     * @throws Failure from `queryManager`; also NOT_ALLOWED for agents up to 0.1.0
     */
    tasks: async (clusterId: string, services: readonly string[], timeoutMs?: number): Promise<void> => {
      for (const group of splitIntoBatches(clusterId, services)) await readTasks(clusterId, group, timeoutMs);
    },
  };
};
