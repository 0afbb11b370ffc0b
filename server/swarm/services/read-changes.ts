// Reads what changed of the services and tasks of a cluster, and keeps all of them in memory.
import type { Clock } from '../../../shared/clock.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import type { ExplainKills } from '../nodes/out-of-memory.ts';
import { parseTasks } from '../nodes/tasks.ts';
import type { WritableSwarmState } from './state.ts';
import { engineServiceSchema, type Service } from './swarm-service.ts';

/** `gone`: null: whatever is not in `found` does not exist. */
export type ChangedServices = { found: readonly Service[]; gone: readonly string[] | null; taken(): void };

export type ReadChanges = ReturnType<typeof createReadChanges>;

/** What agents said of what they told, by the id of a service. `isWhole`: of all services once. */
type Marks = { services: Map<string, string>; tasks: Map<string, string>; isWhole: boolean };
/** @param has whether the state still has what was told: otherwise it is told again. */
const known = (
  marks: Map<string, string>,
  ids: readonly string[],
  has: (id: string) => boolean,
): Record<string, string> => Object.fromEntries(ids.map((id) => [id, (has(id) && marks.get(id)) || '']));

/** Read in one call of the engine: 1,000 tasks are 1 MB. */
const maxTasks = 1_000;

export const createReadChanges = ({
  state,
  explainKills,
  clock,
  ...parts
}: ManagerDeps & { state: WritableSwarmState; explainKills: ExplainKills; clock: Clock }) => {
  const clusters = new Map<string, Marks>();
  parts.clusters.onForgotten((clusterId) => void clusters.delete(clusterId));
  const marksOf = (clusterId: string): Marks => {
    const marks = clusters.get(clusterId) ?? { services: new Map(), tasks: new Map(), isWhole: false };
    clusters.set(clusterId, marks);
    return marks;
  };

  /** Some services after the other, so that no answer is large. */
  const inGroups = (clusterId: string, services: readonly string[]): string[][] => {
    const groups: string[][] = [];
    let tasks = maxTasks;
    for (const id of services) {
      const own = Math.max(
        1,
        state.tasks(clusterId, id).length,
        state.service(clusterId, id)?.desiredTasks ?? 0,
      );
      if (tasks + own > maxTasks) {
        groups.push([]);
        tasks = 0;
      }
      tasks += own;
      groups.at(-1)?.push(id);
    }
    return groups;
  };

  const readTasks = async (clusterId: string, services: string[]): Promise<void> => {
    const at = clock.now();
    const marks = marksOf(clusterId).tasks;
    const hasTasks = (id: string): boolean => state.tasks(clusterId, id).length > 0;
    const body = { kind: 'ReadServiceTasks', services, known: known(marks, services, hasTasks) } as const;
    const { tasks: changed, of } = await queryManager(parts, clusterId, body);
    const tasks = parseTasks(changed);
    const ids = new Map(Object.entries(of).map(([id, own]) => [id, own.ids]));
    const kept = state.keepTasks(clusterId, { found: tasks, of: ids, at });
    for (const id of kept) marks.set(id, of[id]?.mark ?? '');
    // An agent that is slow to say why a task was killed keeps nothing else waiting.
    void explainKills(tasks).then((explained) => {
      const killed = explained.filter((task, index) => task !== tasks[index]);
      if (killed.length > 0) state.keepTasks(clusterId, { found: killed, of: ids, at });
    });
  };

  return {
    /**
     * All services that changed since they were last `taken`, or those of `ids`.
     * @throws Failure of `askManager`
     */
    services: async (clusterId: string, ids: readonly string[] | null): Promise<ChangedServices> => {
      const at = clock.now();
      const marks = marksOf(clusterId);
      const isWhole = ids === null;
      const isFirst = isWhole && !marks.isWhole;
      const asked = ids ?? [
        ...new Set([...marks.services.keys(), ...state.services(clusterId).map(({ id }) => id)]),
      ];
      const body = {
        kind: 'ReadServices',
        ids,
        known: isFirst ? {} : known(marks.services, asked, (id) => state.service(clusterId, id) !== null),
      } as const;
      const answer = await queryManager(parts, clusterId, body);
      const found = await mapInSlices(answer.services, (service) => engineServiceSchema.parse(service));
      const present = new Set(found.map(({ id }) => id));
      const gone = (!isFirst && answer.gone) || asked.filter((id) => !present.has(id));
      state.keepServices(clusterId, { found, gone, at, isWhole });
      return {
        found,
        gone: isFirst ? null : gone,
        taken: () => {
          marks.isWhole ||= isWhole;
          for (const [id, mark] of Object.entries(answer.marks ?? {})) marks.services.set(id, mark);
          for (const id of gone) {
            marks.services.delete(id);
            marks.tasks.delete(id);
          }
        },
      };
    },
    /** The tasks of these services. @throws Failure of `askManager`; NOT_ALLOWED also for agents up to 0.1.0 */
    tasks: async (clusterId: string, services: readonly string[]): Promise<void> => {
      for (const group of inGroups(clusterId, services)) await readTasks(clusterId, group);
    },
  };
};
