// Records the rows that the writer has acknowledged outside the hosts, so that the count outlives their disks.
import { readFile } from 'node:fs/promises';
import type { LabHost } from '../engines/host.ts';

export type RowCounter = {
  /** Returns the writer's own count. It is 0 while its host is off, and starts again on a blank machine. */
  read(): Promise<number>;
  /** Returns when each row was first seen as acknowledged, in milliseconds since 1970. Row 1 comes first. */
  listAcknowledgedTimes(): readonly number[];
  stop(): void;
};

const intervalMs = 500;

export function createRowCounter(writerHost: LabHost): RowCounter {
  const times: number[] = [];
  async function read(): Promise<number> {
    const path = `${writerHost.files()}/var/lib/docker/volumes/shop_writer_state/_data/acknowledged`;
    const count = Number(await readFile(path, 'utf8').catch(() => 0));
    while (times.length < count) times.push(Date.now());
    return count;
  }
  const timer = setInterval(read, intervalMs).unref();
  return { read, listAcknowledgedTimes: () => [...times], stop: () => clearInterval(timer) };
}
