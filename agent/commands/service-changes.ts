// Tells what of the services and their tasks is other than the server has it: little, wherever little changes.

import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine, EngineService } from '../engine/engine.ts';
import { hasCode } from './failure.ts';

type EngineTask = Awaited<ReturnType<Engine['serviceTasks']>>[number];

/** Their counts move without a new version. */
function markOf({ Version, ServiceStatus, UpdateStatus }: EngineService): string {
  const { RunningTasks, DesiredTasks, CompletedTasks } = ServiceStatus ?? {};
  return [Version.Index, RunningTasks, DesiredTasks, CompletedTasks, UpdateStatus?.State].join(' ');
}

/** Services whose marks are not `known`, with their marks, and which of those that were asked for are gone. */
export function changedServices(
  found: readonly EngineService[],
  { ids, known }: Pick<CommandBodyOf<'ReadServices'>, 'ids' | 'known'>,
): { services: EngineService[]; marks: Record<string, string>; gone: string[] } {
  const asked = ids && new Set(ids);
  // The engine takes each id as the beginning of one.
  const present = asked ? found.filter(({ ID }) => asked.has(ID)) : found;
  const marks = new Map(present.map((service) => [service.ID, markOf(service)]));
  const services = present.filter(({ ID }) => known?.[ID] !== marks.get(ID));
  return {
    services,
    marks: Object.fromEntries(services.map(({ ID }) => [ID, marks.get(ID) ?? ''])),
    gone: (ids ?? Object.keys(known ?? {})).filter((id) => !marks.has(id)),
  };
}

/** GET /tasks of several services; one that is gone has none. */
export async function readServiceTasks(
  engine: Engine,
  { services, known }: CommandBodyOf<'ReadServiceTasks'>,
): Promise<ResultOf<'ReadServiceTasks'>> {
  const all = new Map<string, EngineTask[]>(services.map((id) => [id, []]));
  for (const task of await tasksOf(engine, services)) all.get(task.ServiceID ?? '')?.push(task);
  const earlier = new Map(Object.entries(known ?? {}));
  const changed = [...all].flatMap(([service, tasks]) => {
    const newest = Math.max(0, ...tasks.map(({ Version }) => Version.Index));
    const mark = `${newest} ${tasks.length}`;
    const before = earlier.get(service);
    if (before === mark) return [];
    const told = Number(before?.split(' ')[0] ?? 0);
    // Each write of the managers has a higher version than the one before, unless they were set back to a backup.
    const news = newest < told ? tasks : tasks.filter(({ Version }) => Version.Index > told);
    return [{ service, mark, ids: tasks.map(({ ID }) => ID), news }];
  });
  return {
    tasks: changed.flatMap(({ news }) => news),
    of: Object.fromEntries(changed.map(({ service, mark, ids }) => [service, { mark, ids }])),
  };
}

async function tasksOf(engine: Engine, services: readonly string[]): Promise<EngineTask[]> {
  if (services.length === 0) return [];
  try {
    return await engine.serviceTasks(services, false);
  } catch (error) {
    // The engine refuses the whole request when one of them is gone.
    if (!hasCode(error, 'SERVICE_NOT_FOUND')) throw error;
    const existing = new Set((await engine.services()).map(({ ID }) => ID));
    return await tasksOf(
      engine,
      services.filter((id) => existing.has(id)),
    );
  }
}
