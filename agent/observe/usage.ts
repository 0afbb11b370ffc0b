// How full this host is: CPU, memory, disk and network, from the kernel's files.
import { readFileSync } from 'node:fs';
import { statfs as statfsOfHost } from 'node:fs/promises';
import { release } from 'node:os';
import { join } from 'node:path';
import type { HostAmounts, Usage } from '../../protocol/usage.ts';
import type { Engine } from '../engine/engine.ts';
import type { EngineInfo } from '../engine/engine-shapes.ts';
import { readDisks, type Statfs } from './usage-disks.ts';
import { createReadTasks } from './usage-tasks.ts';

/** Never rejects: what cannot be told is null. */
export type ReadUsage = () => Promise<Usage>;

/** What only grows, as it was at the last reading. */
interface Counters {
  readonly seconds: number | null;
  readonly busyTicks: number | null;
  readonly ticks: number | null;
  readonly received: number | null;
  readonly sent: number | null;
}

const nothing: HostAmounts = {
  cpuPercent: null,
  memoryUsedBytes: null,
  memoryTotalBytes: null,
  diskUsedBytes: null,
  diskTotalBytes: null,
  inodesUsed: null,
  inodesTotal: null,
  receivedBytesPerSecond: null,
  sentBytesPerSecond: null,
};

/** Their traffic passes a network card as well, or stays on this host. */
const virtual =
  /^(?:lo|veth|br-|br\d|docker|virbr|bond|team|vlan|vxlan|vx-|ov-|wg|tun|tap|dummy|ifb|cni|flannel|cali)|[.@]/;

/** The growth of a counter; null: unknown, or it began anew. */
const growth = (now: number | null, before: number | null | undefined): number | null =>
  now === null || before === null || before === undefined || now < before ? null : now - before;
const per = (amount: number | null, whole: number | null): number | null =>
  amount === null || !whole ? null : amount / whole;

/** @param hostRoot - where `proc` and `sys` of the host are */
export function createReadUsage({
  engine,
  hostRoot,
  statfs = statfsOfHost,
}: {
  engine: Engine;
  hostRoot: string;
  statfs?: Statfs;
}): ReadUsage {
  const isMounted = hostRoot !== '/';
  const text = (path: string): string => {
    try {
      return readFileSync(join(hostRoot, path), 'utf8');
    } catch {
      return '';
    }
  };
  const readTasks = createReadTasks({ engine, cgroups: join(hostRoot, 'sys/fs/cgroup') });

  /** Since the machine’s start. */
  const readSeconds = (): number | null => Number.parseFloat(text('proc/uptime')) || null;

  const count = (): Counters => {
    const ticks = /^cpu +(.*)$/m.exec(text('proc/stat'))?.[1]?.split(' ').slice(0, 8).map(Number);
    const all = ticks?.reduce((sum, each) => sum + each, 0) ?? null;
    const [, , , idle = 0, waiting = 0] = ticks ?? [];
    // Of a mounted /proc, `net` is that of the reader.
    const cards = text(isMounted ? 'proc/1/net/dev' : 'proc/net/dev')
      .split('\n')
      .flatMap((line) => {
        const [name = '', amounts] = line.trim().split(':');
        return amounts === undefined || virtual.test(name) ? [] : [amounts.trim().split(/ +/).map(Number)];
      });
    const sum = (column: number): number | null =>
      cards.length === 0 ? null : cards.reduce((total, each) => total + (each[column] ?? 0), 0);
    return {
      seconds: readSeconds(),
      busyTicks: all === null ? null : all - idle - waiting,
      ticks: all,
      received: sum(0),
      sent: sum(8),
    };
  };

  const readMemory = (): Pick<HostAmounts, 'memoryUsedBytes' | 'memoryTotalBytes'> => {
    const lines = text('proc/meminfo');
    const bytesOf = (name: string): number | null => {
      const kilobytes = new RegExp(`^${name}: +(\\d+) kB$`, 'm').exec(lines)?.[1];
      return kilobytes === undefined ? null : Number(kilobytes) * 1024;
    };
    const [total, available] = [bytesOf('MemTotal'), bytesOf('MemAvailable')];
    return {
      memoryTotalBytes: total,
      memoryUsedBytes: total === null || available === null ? null : Math.max(0, total - available),
    };
  };

  let info: EngineInfo | undefined;
  let before: Counters | undefined;
  return async () => {
    // Without a leader a manager takes 20 seconds: what it said before is as good.
    const asked = engine.info().then(
      (answer) => {
        info = answer;
      },
      () => {},
    );
    if (info === undefined) await asked;
    // An engine in a virtual machine has another kernel, of which nothing is known here.
    if (!isMounted && info !== undefined && info.KernelVersion !== release())
      return { host: nothing, tasks: [] };
    const now = count();
    const seconds = growth(now.seconds, before?.seconds);
    const busy = per(growth(now.busyTicks, before?.busyTicks), growth(now.ticks, before?.ticks));
    const disks = info && (await readDisks(info, hostRoot, statfs));
    const host = {
      ...nothing,
      cpuPercent: busy === null ? null : busy * 100,
      ...readMemory(),
      ...disks?.amounts,
      receivedBytesPerSecond: per(growth(now.received, before?.received), seconds),
      sentBytesPerSecond: per(growth(now.sent, before?.sent), seconds),
    };
    before = now;
    const tasks = await readTasks(readSeconds).catch(() => []);
    return { host, tasks, ...(disks?.unreadableDisk && { unreadableDisk: disks.unreadableDisk }) };
  };
}
