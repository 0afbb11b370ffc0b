// Reads the CPU and memory usage of this host's tasks from their cgroups, at a tenth of the cost of `docker
// stats` or less.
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

/** The maximum number of folders to search for the engine's container cgroups. */
const maxFolders = 2_000;
const maxDepth = 4;
/** cgroup v1 reports "no limit" as a value above any real memory size. */
const noLimit = 2 ** 60;

/** `docker-ID.scope` with systemd, `ID` without. */
const parseContainerId = (name: string): string | undefined =>
  /^(?:docker-)?([0-9a-f]{64})(?:\.scope)?$/.exec(name)?.[1];

const toTask = (labels: Readonly<Record<string, string>>): Task | null => {
  const [id, service, serviceName = ''] = ['task.id', 'service.id', 'service.name'].map(
    (name) => labels[`com.docker.swarm.${name}`],
  );
  return id && service ? { id, service, serviceName } : null;
};

const listFolders = (path: string): string[] => {
  try {
    return readdirSync(path, { withFileTypes: true }).flatMap((entry) =>
      entry.isDirectory() ? [entry.name] : [],
    );
  } catch {
    return [];
  }
};

/**
 * Finds the parent cgroup of a container, which all tasks share: `docker`, `system.slice`, or a custom one.
 */
const findParent = (root: string, container: string): string | undefined => {
  let level = [''];
  let visited = 0;
  for (let depth = 0; depth <= maxDepth && visited < maxFolders; depth += 1) {
    const next: string[] = [];
    for (const folder of level) {
      const children = listFolders(join(root, folder));
      if (children.some((name) => parseContainerId(name) === container)) return folder;
      visited += children.length;
      next.push(...children.map((name) => join(folder, name)));
    }
    level = next;
  }
  return undefined;
};

/**
 * @param cgroups - the host's /sys/fs/cgroup. If it is not visible, as in a container that sees only its own
 * cgroup, no tasks are reported.
 * @returns a reader that takes a function for the machine's uptime in seconds. It rejects if the engine does
 * not respond.
 */
export function createReadTasks({ engine, cgroups }: { engine: Engine; cgroups: string }) {
  const isV2 = existsSync(join(cgroups, 'cgroup.controllers'));
  const [cpuRoot, memoryRoot] = isV2
    ? [cgroups, cgroups]
    : [join(cgroups, 'cpuacct'), join(cgroups, 'memory')];
  let parent: string | undefined;
  /** The task of each running container, or null if it belongs to none. */
  let taskByContainer = new Map<string, Task | null>();
  let previousSamples = new Map<string, { seconds: number; cpuSeconds: number }>();

  const readText = (...path: string[]): string => {
    try {
      return readFileSync(join(...path), 'utf8');
    } catch {
      return '';
    }
  };
  const parseNumber = (value: string | undefined): number | null =>
    value !== undefined && /^\d/.test(value) ? Number.parseInt(value, 10) : null;

  const readCpuSeconds = (group: string): number | null => {
    if (!isV2) {
      const nanoseconds = parseNumber(readText(cpuRoot, group, 'cpuacct.usage'));
      return nanoseconds === null ? null : nanoseconds / 1e9;
    }
    const microseconds = parseNumber(/^usage_usec (\d+)/m.exec(readText(cpuRoot, group, 'cpu.stat'))?.[1]);
    return microseconds === null ? null : microseconds / 1e6;
  };
  const readMemory = (group: string): Pick<TaskUsage, 'memoryUsedBytes' | 'memoryLimitBytes'> => {
    const used = parseNumber(readText(memoryRoot, group, isV2 ? 'memory.current' : 'memory.usage_in_bytes'));
    const limit = parseNumber(readText(memoryRoot, group, isV2 ? 'memory.max' : 'memory.limit_in_bytes'));
    const cachePattern = isV2 ? /^inactive_file (\d+)/m : /^total_inactive_file (\d+)/m;
    const cache = parseNumber(cachePattern.exec(readText(memoryRoot, group, 'memory.stat'))?.[1]) ?? 0;
    return {
      memoryUsedBytes: used !== null && cache < used ? used - cache : used,
      memoryLimitBytes: limit !== null && limit < noLimit ? limit : null,
    };
  };

  /** Queries the engine only when an unknown container appears. */
  const listTaskGroups = async (): Promise<{ container: string; group: string; task: Task }[]> => {
    let names = parent === undefined ? [] : listFolders(join(memoryRoot, parent));
    const isNew = (name: string): boolean =>
      !taskByContainer.has(parseContainerId(name) ?? name) && !!parseContainerId(name);
    if (names.length === 0 || names.some(isNew)) {
      const containers = await engine.containers();
      taskByContainer = new Map(containers.map(({ Id, Labels }) => [Id, toTask(Labels)]));
      const first = [...taskByContainer].find(([, task]) => task !== null)?.[0];
      if (first !== undefined && !names.some((name) => parseContainerId(name) === first)) {
        parent = findParent(memoryRoot, first);
        names = parent === undefined ? [] : listFolders(join(memoryRoot, parent));
      }
      // A container gets its control group before the engine lists it as running.
      if (names.some(isNew))
        for (const { Id, State, Labels } of await engine.allContainers())
          if (State === 'created' || State === 'running') taskByContainer.set(Id, toTask(Labels));
      // Containers that exited meanwhile, or that the engine never lists, are not queried again.
      for (const name of names.filter(isNew)) taskByContainer.set(parseContainerId(name) ?? name, null);
    }
    return names.flatMap((name) => {
      const container = parseContainerId(name);
      const task = container === undefined ? null : taskByContainer.get(container);
      return container && task ? [{ container, task, group: join(parent ?? '', name) }] : [];
    });
  };

  const isPaused = (group: string): boolean =>
    isV2
      ? readText(cgroups, group, 'cgroup.freeze').startsWith('1')
      : readText(cgroups, 'freezer', group, 'freezer.state').startsWith('FROZEN');

  return async (readSeconds: () => number | null): Promise<TaskUsage[]> => {
    const groups = await listTaskGroups();
    // Read the uptime together with the counters, because the engine call may have been slow.
    const seconds = readSeconds();
    const next: typeof previousSamples = new Map();
    const tasks = groups.map(({ container, group, task }) => {
      const cpuSeconds = readCpuSeconds(group);
      const last = previousSamples.get(container);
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
    previousSamples = next;
    return tasks;
  };
}
