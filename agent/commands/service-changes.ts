// Computes which services and tasks differ from what the server has, so that responses stay small when little
// changes.

import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine, EngineService } from '../engine/engine.ts';
import { hasCode } from './failure.ts';

type EngineTask = Awaited<ReturnType<Engine['serviceTasks']>>[number];

/** The mark includes the task counts, because they change without a new version. */
function computeMark({ Version, ServiceStatus, UpdateStatus }: EngineService): string {
  const { RunningTasks, DesiredTasks, CompletedTasks } = ServiceStatus ?? {};
  return [Version.Index, RunningTasks, DesiredTasks, CompletedTasks, UpdateStatus?.State].join(' ');
}

/**
 * Returns the services whose marks differ from `known`, their new marks, and the requested ids that no longer
 * exist.
 */
export function findChangedServices(
  listed: readonly EngineService[],
  { ids, known }: Pick<CommandBodyOf<'ReadServices'>, 'ids' | 'known'>,
): { services: EngineService[]; marks: Record<string, string>; gone: string[] } {
  const requestedIds = ids && new Set(ids);
  // The engine treats each id as a prefix.
  const matching = requestedIds ? listed.filter(({ ID }) => requestedIds.has(ID)) : listed;
  const marks = new Map(matching.map((service) => [service.ID, computeMark(service)]));
  const services = matching.filter(({ ID }) => known?.[ID] !== marks.get(ID));
  return {
    services,
    marks: Object.fromEntries(services.map(({ ID }) => [ID, marks.get(ID) ?? ''])),
    gone: (ids ?? Object.keys(known ?? {})).filter((id) => !marks.has(id)),
  };
}

/** GET /tasks of several services. A removed service has no tasks. */
export async function readServiceTasks(
  engine: Engine,
  { services, known }: CommandBodyOf<'ReadServiceTasks'>,
): Promise<ResultOf<'ReadServiceTasks'>> {
  const tasksByService = new Map<string, EngineTask[]>(services.map((id) => [id, []]));
  for (const task of await listTasks(engine, services)) tasksByService.get(task.ServiceID ?? '')?.push(task);
  const knownMarks = new Map(Object.entries(known ?? {}));
  const changed = [...tasksByService].flatMap(([service, tasks]) => {
    const newestVersion = Math.max(0, ...tasks.map(({ Version }) => Version.Index));
    const mark = `${newestVersion} ${tasks.length}`;
    const knownMark = knownMarks.get(service);
    if (knownMark === mark) return [];
    const knownVersion = Number(knownMark?.split(' ')[0] ?? 0);
    // Versions increase with every write, unless the managers were restored from a backup.
    const news =
      newestVersion < knownVersion ? tasks : tasks.filter(({ Version }) => Version.Index > knownVersion);
    return [{ service, mark, ids: tasks.map(({ ID }) => ID), news }];
  });
  return {
    tasks: changed.flatMap(({ news }) => news),
    of: Object.fromEntries(changed.map(({ service, mark, ids }) => [service, { mark, ids }])),
  };
}

async function listTasks(engine: Engine, services: readonly string[]): Promise<EngineTask[]> {
  if (services.length === 0) return [];
  try {
    return await engine.serviceTasks(services, false);
  } catch (error) {
    // The engine refuses the whole request if one of the services is gone.
    if (!hasCode(error, 'SERVICE_NOT_FOUND')) throw error;
    const existing = new Set((await engine.services()).map(({ ID }) => ID));
    return await listTasks(
      engine,
      services.filter((id) => existing.has(id)),
    );
  }
}
