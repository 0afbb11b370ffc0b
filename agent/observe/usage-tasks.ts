// CPU and memory of this host's tasks, from their control groups: a tenth of what `docker stats` costs, or less.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Usage } from '../../protocol/usage.ts';
import type { Engine } from '../engine/engine.ts';

type TaskUsage = Usage['tasks'][number];
interface Task {
  readonly id: string;
  readonly service: string;
  readonly serviceName: string;
}

/** Folders that are looked at, at most, to find where the engine keeps its containers. */
const maxFolders = 2_000;
const deepest = 4;
/** More than any machine has: v1 says so where there is no limit. */
const noLimit = 2 ** 60;

/** `docker-ID.scope` with systemd, `ID` without. */
const containerOf = (name: string): string | undefined =>
  /^(?:docker-)?([0-9a-f]{64})(?:\.scope)?$/.exec(name)?.[1];

const toTask = (labels: Readonly<Record<string, string>>): Task | null => {
  const [id, service, serviceName = ''] = ['task.id', 'service.id', 'service.name'].map(
    (name) => labels[`com.docker.swarm.${name}`],
  );
  return id && service ? { id, service, serviceName } : null;
};

const foldersIn = (path: string): string[] => {
  try {
    return readdirSync(path, { withFileTypes: true }).flatMap((entry) =>
      entry.isDirectory() ? [entry.name] : [],
    );
  } catch {
    return [];
  }
};

/** The folder with the group of a container, and so of all tasks: `docker`, `system.slice`, or the engine’s own choice. */
const findParent = (root: string, container: string): string | undefined => {
  let level = [''];
  let seen = 0;
  for (let depth = 0; depth <= deepest && seen < maxFolders; depth += 1) {
    const next: string[] = [];
    for (const folder of level) {
      const inside = foldersIn(join(root, folder));
      if (inside.some((name) => containerOf(name) === container)) return folder;
      seen += inside.length;
      next.push(...inside.map((name) => join(folder, name)));
    }
    level = next;
  }
  return undefined;
};

/**
 * @param cgroups - the host’s /sys/fs/cgroup. Without it, as in a container that sees only its own, there are no tasks.
 * @returns reads, given what tells the seconds since the machine’s start. Rejects when the engine does not answer.
 */
export function createReadTasks({ engine, cgroups }: { engine: Engine; cgroups: string }) {
  const isV2 = existsSync(join(cgroups, 'cgroup.controllers'));
  const [cpuRoot, memoryRoot] = isV2
    ? [cgroups, cgroups]
    : [join(cgroups, 'cpuacct'), join(cgroups, 'memory')];
  let parent: string | undefined;
  /** Of each container that runs; null: it is no task. */
  let known = new Map<string, Task | null>();
  let before = new Map<string, { seconds: number; cpuSeconds: number }>();

  const text = (...path: string[]): string => {
    try {
      return readFileSync(join(...path), 'utf8');
    } catch {
      return '';
    }
  };
  const number = (found: string | undefined): number | null =>
    found !== undefined && /^\d/.test(found) ? Number.parseInt(found, 10) : null;

  const readCpuSeconds = (group: string): number | null => {
    if (!isV2) {
      const nanoseconds = number(text(cpuRoot, group, 'cpuacct.usage'));
      return nanoseconds === null ? null : nanoseconds / 1e9;
    }
    const microseconds = number(/^usage_usec (\d+)/m.exec(text(cpuRoot, group, 'cpu.stat'))?.[1]);
    return microseconds === null ? null : microseconds / 1e6;
  };
  const readMemory = (group: string): Pick<TaskUsage, 'memoryUsedBytes' | 'memoryLimitBytes'> => {
    const used = number(text(memoryRoot, group, isV2 ? 'memory.current' : 'memory.usage_in_bytes'));
    const limit = number(text(memoryRoot, group, isV2 ? 'memory.max' : 'memory.limit_in_bytes'));
    const wanted = isV2 ? /^inactive_file (\d+)/m : /^total_inactive_file (\d+)/m;
    const cache = number(wanted.exec(text(memoryRoot, group, 'memory.stat'))?.[1]) ?? 0;
    return {
      memoryUsedBytes: used !== null && cache < used ? used - cache : used,
      memoryLimitBytes: limit !== null && limit < noLimit ? limit : null,
    };
  };

  /** Asks the engine only when there is a container that it has not told of. */
  const groupsOfTasks = async (): Promise<{ container: string; group: string; task: Task }[]> => {
    let names = parent === undefined ? [] : foldersIn(join(memoryRoot, parent));
    const isNew = (name: string): boolean => !known.has(containerOf(name) ?? name) && !!containerOf(name);
    if (names.length === 0 || names.some(isNew)) {
      const containers = await engine.containers();
      known = new Map(containers.map(({ Id, Labels }) => [Id, toTask(Labels)]));
      const first = [...known].find(([, task]) => task !== null)?.[0];
      if (first !== undefined && !names.some((name) => containerOf(name) === first)) {
        parent = findParent(memoryRoot, first);
        names = parent === undefined ? [] : foldersIn(join(memoryRoot, parent));
      }
      // A container gets its control group before the engine lists it as running.
      if (names.some(isNew))
        for (const { Id, State, Labels } of await engine.allContainers())
          if (State === 'created' || State === 'running') known.set(Id, toTask(Labels));
      // One that ended meanwhile, or of which the engine never tells: not asked for again.
      for (const name of names.filter(isNew)) known.set(containerOf(name) ?? name, null);
    }
    return names.flatMap((name) => {
      const container = containerOf(name);
      const task = container === undefined ? null : known.get(container);
      return container && task ? [{ container, task, group: join(parent ?? '', name) }] : [];
    });
  };

  const isPaused = (group: string): boolean =>
    isV2
      ? text(cgroups, group, 'cgroup.freeze').startsWith('1')
      : text(cgroups, 'freezer', group, 'freezer.state').startsWith('FROZEN');

  return async (readSeconds: () => number | null): Promise<TaskUsage[]> => {
    const groups = await groupsOfTasks();
    // At the moment of the counters: the engine may have taken its time.
    const seconds = readSeconds();
    const next: typeof before = new Map();
    const tasks = groups.map(({ container, group, task }) => {
      const cpuSeconds = readCpuSeconds(group);
      const last = before.get(container);
      if (cpuSeconds !== null && seconds !== null) next.set(container, { seconds, cpuSeconds });
      const isLater = last !== undefined && seconds !== null && seconds > last.seconds;
      return {
        ...task,
        cpuPercent:
          cpuSeconds !== null && isLater
            ? Math.max(0, ((cpuSeconds - last.cpuSeconds) / (seconds - last.seconds)) * 100)
            : null,
        ...readMemory(group),
        ...(isPaused(group) ? { isPaused: true } : {}),
      };
    });
    before = next;
    return tasks;
  };
}
