// A fake host root in a temporary folder, with /proc, the engine's data folder and cgroups.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

export const gib = 1024 ** 3;

type HostMemory = { totalBytes: number; usedBytes: number };

const defaultMemory: HostMemory = { totalBytes: 8 * gib, usedBytes: 2 * gib };

export type HostRoot = {
  path: string;
  /** Advances time by a number of seconds, during which the activity takes place. */
  advance(
    seconds: number,
    activity?: {
      busyPercent?: number;
      receivedBytes?: number;
      tasks?: Record<string, number>;
      memory?: HostMemory;
    },
  ): void;
  /** Creates the cgroup of a container. Use `advance` to give it CPU usage, in percent of one core. */
  addContainer(id: string, memory: { used: number; cache: number; limit?: number }): void;
  /** Removes the cgroup of a container, as the kernel does when the container exits. */
  removeContainer(id: string): void;
  /** Freezes all containers that have used CPU, as `docker pause` does. */
  freeze(): void;
};

/**
 * @param version the cgroup version.
 * @param parent the parent cgroup of containers.
 * @param dir the folder in which the host root is created.
 */
export const createHostRoot = (version: 1 | 2 = 1, parent = 'docker', dir = tmpdir()): HostRoot => {
  const path = mkdtempSync(join(dir, 'skep-host-'));
  const write = (name: string, text: string): void => {
    mkdirSync(dirname(join(path, name)), { recursive: true });
    writeFileSync(join(path, name), text);
  };
  const cores = 4;
  const state = { seconds: 1_000, busy: 5_000, idle: 95_000, received: 0 };
  const cpuSeconds = new Map<string, number>();
  const getCgroupPath = (id: string): string =>
    version === 2 ? `${parent}/docker-${id}.scope` : `${parent}/${id}`;
  const writeCpuUsage = (id: string): void => {
    const seconds = cpuSeconds.get(id) ?? 0;
    if (version === 2)
      write(
        `sys/fs/cgroup/${getCgroupPath(id)}/cpu.stat`,
        `usage_usec ${Math.round(seconds * 1e6)}\nuser_usec 1\n`,
      );
    else write(`sys/fs/cgroup/cpuacct/${getCgroupPath(id)}/cpuacct.usage`, `${Math.round(seconds * 1e9)}\n`);
  };
  const writeProcFiles = ({ totalBytes, usedBytes }: HostMemory = defaultMemory): void => {
    write('proc/uptime', `${state.seconds.toFixed(2)} 1.00\n`);
    write('proc/stat', `cpu  ${state.busy} 0 0 ${state.idle} 0 0 0 0 0 0\ncpu0 1 1 1 1 1 1 1 1 0 0\n`);
    const formatInterface = (name: string, received: number) =>
      `${name}: ${received} 1 0 0 0 0 0 0 ${received / 2} 1 0 0 0 0 0 0`;
    write(
      'proc/1/net/dev',
      [
        'Inter-|  Receive',
        ' face |bytes',
        formatInterface('    lo', 9e9),
        formatInterface('  eth0', state.received),
        formatInterface('veth12', 7e9),
        '',
      ].join('\n'),
    );
    const [totalKb, availableKb] = [totalBytes, totalBytes - usedBytes].map((bytes) =>
      Math.round(bytes / 1024),
    );
    write(
      'proc/meminfo',
      `MemTotal:       ${totalKb} kB\nMemFree:         100000 kB\nMemAvailable:   ${availableKb} kB\n`,
    );
  };
  mkdirSync(join(path, 'var/lib/docker'), { recursive: true });
  if (version === 2) write('sys/fs/cgroup/cgroup.controllers', 'cpu memory\n');
  writeProcFiles();
  return {
    path,
    addContainer: (id, { used, cache, limit }) => {
      const [memoryDir, names] =
        version === 2
          ? [`sys/fs/cgroup/${getCgroupPath(id)}`, ['memory.current', 'memory.max', 'inactive_file']]
          : [
              `sys/fs/cgroup/memory/${getCgroupPath(id)}`,
              ['memory.usage_in_bytes', 'memory.limit_in_bytes', 'inactive_file 1\ntotal_inactive_file'],
            ];
      write(`${memoryDir}/${names[0]}`, `${used + cache}\n`);
      write(`${memoryDir}/${names[1]}`, `${limit ?? (version === 2 ? 'max' : '9223372036854771712')}\n`);
      write(`${memoryDir}/memory.stat`, `anon 5\n${names[2]} ${cache}\n`);
      writeCpuUsage(id);
    },
    removeContainer: (id) => {
      cpuSeconds.delete(id);
      for (const kind of version === 2 ? [''] : ['cpuacct', 'memory'])
        rmSync(join(path, 'sys/fs/cgroup', kind, getCgroupPath(id)), { recursive: true, force: true });
    },
    freeze: () => {
      for (const id of cpuSeconds.keys())
        if (version === 2) write(`sys/fs/cgroup/${getCgroupPath(id)}/cgroup.freeze`, '1\n');
        else write(`sys/fs/cgroup/freezer/${getCgroupPath(id)}/freezer.state`, 'FROZEN\n');
    },
    advance: (seconds, { busyPercent = 0, receivedBytes = 0, tasks = {}, memory } = {}) => {
      const ticks = seconds * cores * 100;
      state.seconds += seconds;
      state.busy += (ticks * busyPercent) / 100;
      state.idle += (ticks * (100 - busyPercent)) / 100;
      state.received += receivedBytes;
      for (const [id, percent] of Object.entries(tasks)) {
        cpuSeconds.set(id, (cpuSeconds.get(id) ?? 0) + (seconds * percent) / 100);
        writeCpuUsage(id);
      }
      writeProcFiles(memory);
    },
  };
};
