// Reads this host's CPU, memory, disk and network usage from the kernel's files.
import { readFileSync } from 'node:fs';
import { statfs as statfsOfHost } from 'node:fs/promises';
import { release } from 'node:os';
import { join } from 'node:path';
import type { HostAmounts, Usage } from '../../protocol/usage.ts';
import type { Engine } from '../engine/engine.ts';
import type { EngineInfo } from '../engine/engine-schemas.ts';
import { readDisks, type Statfs } from './usage-disks.ts';
import { createReadTasks } from './usage-tasks.ts';

/** It never rejects. Unknown amounts are null. */
export type ReadUsage = () => Promise<Usage>;

/** A reading of the monotonic counters. */
interface Counters {
  readonly seconds: number | null;
  readonly busyTicks: number | null;
  readonly ticks: number | null;
  readonly received: number | null;
  readonly sent: number | null;
}

const unknownAmounts: HostAmounts = {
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

/** Virtual interfaces are ignored, because their traffic also passes a network card or stays on this host. */
const virtualInterfacePattern =
  /^(?:lo|veth|br-|br\d|docker|virbr|bond|team|vlan|vxlan|vx-|ov-|wg|tun|tap|dummy|ifb|cni|flannel|cali)|[.@]/;

/** Returns the increase of a counter, or null if it is unknown or was reset. */
const counterDelta = (now: number | null, before: number | null | undefined): number | null =>
  now === null || before === null || before === undefined || now < before ? null : now - before;
const divide = (amount: number | null, divisor: number | null): number | null =>
  amount === null || !divisor ? null : amount / divisor;

/** @param hostRoot - the folder that contains the host's `proc` and `sys` */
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
  const readText = (path: string): string => {
    try {
      return readFileSync(join(hostRoot, path), 'utf8');
    } catch {
      return '';
    }
  };
  const readTasks = createReadTasks({ engine, cgroups: join(hostRoot, 'sys/fs/cgroup') });

  /** Returns the machine's uptime. */
  const readSeconds = (): number | null => Number.parseFloat(readText('proc/uptime')) || null;

  const readCounters = (): Counters => {
    const ticks = /^cpu +(.*)$/m.exec(readText('proc/stat'))?.[1]?.split(' ').slice(0, 8).map(Number);
    const totalTicks = ticks?.reduce((sum, value) => sum + value, 0) ?? null;
    const [, , , idle = 0, ioWait = 0] = ticks ?? [];
    // In a mounted /proc, `net` still shows the reader's own namespace.
    const cards = readText(isMounted ? 'proc/1/net/dev' : 'proc/net/dev')
      .split('\n')
      .flatMap((line) => {
        const [name = '', amounts] = line.trim().split(':');
        return amounts === undefined || virtualInterfacePattern.test(name)
          ? []
          : [amounts.trim().split(/ +/).map(Number)];
      });
    const sum = (column: number): number | null =>
      cards.length === 0 ? null : cards.reduce((total, value) => total + (value[column] ?? 0), 0);
    return {
      seconds: readSeconds(),
      busyTicks: totalTicks === null ? null : totalTicks - idle - ioWait,
      ticks: totalTicks,
      received: sum(0),
      sent: sum(8),
    };
  };

  const readMemory = (): Pick<HostAmounts, 'memoryUsedBytes' | 'memoryTotalBytes'> => {
    const lines = readText('proc/meminfo');
    const readBytes = (name: string): number | null => {
      const kilobytes = new RegExp(`^${name}: +(\\d+) kB$`, 'm').exec(lines)?.[1];
      return kilobytes === undefined ? null : Number(kilobytes) * 1024;
    };
    const [total, available] = [readBytes('MemTotal'), readBytes('MemAvailable')];
    return {
      memoryTotalBytes: total,
      memoryUsedBytes: total === null || available === null ? null : Math.max(0, total - available),
    };
  };

  let info: EngineInfo | undefined;
  let before: Counters | undefined;
  return async () => {
    // A manager without a leader takes 20 seconds to respond, so the previous response is used meanwhile.
    const infoRequest = engine.info().then(
      (response) => {
        info = response;
      },
      () => {},
    );
    if (info === undefined) await infoRequest;
    // An engine in a virtual machine runs on another kernel, whose usage cannot be read here.
    if (!isMounted && info !== undefined && info.KernelVersion !== release())
      return { host: unknownAmounts, tasks: [] };
    const now = readCounters();
    const seconds = counterDelta(now.seconds, before?.seconds);
    const busy = divide(
      counterDelta(now.busyTicks, before?.busyTicks),
      counterDelta(now.ticks, before?.ticks),
    );
    const disks = info && (await readDisks(info, hostRoot, statfs));
    const host = {
      ...unknownAmounts,
      cpuPercent: busy === null ? null : busy * 100,
      ...readMemory(),
      ...disks?.amounts,
      receivedBytesPerSecond: divide(counterDelta(now.received, before?.received), seconds),
      sentBytesPerSecond: divide(counterDelta(now.sent, before?.sent), seconds),
    };
    before = now;
    const tasks = await readTasks(readSeconds).catch(() => []);
    return { host, tasks, ...(disks?.unreadableDisk && { unreadableDisk: disks.unreadableDisk }) };
  };
}
