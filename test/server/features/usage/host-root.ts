// A made-up host as its kernel’s files tell of it: proc, the engine’s folder and control groups, in a folder of a test.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

export const gib = 1024 ** 3;

export type HostRoot = {
  path: string;
  /** So many seconds pass, in which this happens. */
  pass(
    seconds: number,
    did?: { busyPercent?: number; receivedBytes?: number; tasks?: Record<string, number> },
  ): void;
  /** A container with its group; later `pass` gives it CPU, in percent of a core. */
  container(id: string, memory: { used: number; cache: number; limit?: number }): void;
  /** It ended: the kernel removes its group. */
  end(id: string): void;
  /** Freezes all containers that had CPU, as `docker pause` does. */
  freeze(): void;
};

/** @param version of the control groups */
export const createHostRoot = (version: 1 | 2 = 1, parent = 'docker'): HostRoot => {
  const path = mkdtempSync(join(tmpdir(), 'skep-host-'));
  const write = (name: string, text: string): void => {
    mkdirSync(dirname(join(path, name)), { recursive: true });
    writeFileSync(join(path, name), text);
  };
  const cores = 4;
  const state = { seconds: 1_000, busy: 5_000, idle: 95_000, received: 0 };
  const cpuSeconds = new Map<string, number>();
  const groupOf = (id: string): string =>
    version === 2 ? `${parent}/docker-${id}.scope` : `${parent}/${id}`;
  const cpu = (id: string): void => {
    const seconds = cpuSeconds.get(id) ?? 0;
    if (version === 2)
      write(
        `sys/fs/cgroup/${groupOf(id)}/cpu.stat`,
        `usage_usec ${Math.round(seconds * 1e6)}\nuser_usec 1\n`,
      );
    else write(`sys/fs/cgroup/cpuacct/${groupOf(id)}/cpuacct.usage`, `${Math.round(seconds * 1e9)}\n`);
  };
  const kernel = (): void => {
    write('proc/uptime', `${state.seconds.toFixed(2)} 1.00\n`);
    write('proc/stat', `cpu  ${state.busy} 0 0 ${state.idle} 0 0 0 0 0 0\ncpu0 1 1 1 1 1 1 1 1 0 0\n`);
    const card = (name: string, received: number) =>
      `${name}: ${received} 1 0 0 0 0 0 0 ${received / 2} 1 0 0 0 0 0 0`;
    write(
      'proc/1/net/dev',
      [
        'Inter-|  Receive',
        ' face |bytes',
        card('    lo', 9e9),
        card('  eth0', state.received),
        card('veth12', 7e9),
        '',
      ].join('\n'),
    );
    write(
      'proc/meminfo',
      'MemTotal:       8388608 kB\nMemFree:         100000 kB\nMemAvailable:   6291456 kB\n',
    );
  };
  mkdirSync(join(path, 'var/lib/docker'), { recursive: true });
  if (version === 2) write('sys/fs/cgroup/cgroup.controllers', 'cpu memory\n');
  kernel();
  return {
    path,
    container: (id, { used, cache, limit }) => {
      const [own, names] =
        version === 2
          ? [`sys/fs/cgroup/${groupOf(id)}`, ['memory.current', 'memory.max', 'inactive_file']]
          : [
              `sys/fs/cgroup/memory/${groupOf(id)}`,
              ['memory.usage_in_bytes', 'memory.limit_in_bytes', 'inactive_file 1\ntotal_inactive_file'],
            ];
      write(`${own}/${names[0]}`, `${used + cache}\n`);
      write(`${own}/${names[1]}`, `${limit ?? (version === 2 ? 'max' : '9223372036854771712')}\n`);
      write(`${own}/memory.stat`, `anon 5\n${names[2]} ${cache}\n`);
      cpu(id);
    },
    end: (id) => {
      cpuSeconds.delete(id);
      for (const kind of version === 2 ? [''] : ['cpuacct', 'memory'])
        rmSync(join(path, 'sys/fs/cgroup', kind, groupOf(id)), { recursive: true, force: true });
    },
    freeze: () => {
      for (const id of cpuSeconds.keys())
        if (version === 2) write(`sys/fs/cgroup/${groupOf(id)}/cgroup.freeze`, '1\n');
        else write(`sys/fs/cgroup/freezer/${groupOf(id)}/freezer.state`, 'FROZEN\n');
    },
    pass: (seconds, { busyPercent = 0, receivedBytes = 0, tasks = {} } = {}) => {
      const ticks = seconds * cores * 100;
      state.seconds += seconds;
      state.busy += (ticks * busyPercent) / 100;
      state.idle += (ticks * (100 - busyPercent)) / 100;
      state.received += receivedBytes;
      for (const [id, percent] of Object.entries(tasks)) {
        cpuSeconds.set(id, (cpuSeconds.get(id) ?? 0) + (seconds * percent) / 100);
        cpu(id);
      }
      kernel();
    },
  };
};
