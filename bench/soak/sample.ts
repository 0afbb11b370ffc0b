// Samples the server and an agent during a soak test: heap sizes after a forced garbage collection, handles
// and files.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import type { HeapSpaceInfo } from 'node:v8';
import type { Inspector } from '../inspector.ts';
import type { LoadCounts } from './load.ts';
import { parseMemoryMap, type ResidentMemory } from './memory-map.ts';

export type SoakSample = {
  minute: number;
  /** Without `codeKb`. */
  heapUsedKb: number;
  /** The machine code in the server's heap. V8 keeps compiling functions as they get hot, up to the size of the program. */
  codeKb: number;
  externalKb: number;
  /** What V8 has committed for its heap, including free space. */
  heapTotalKb: number;
  /** The resources that keep the server's event loop alive, such as sockets and timers. */
  handles: number;
  fds: number;
  agentHeapUsedKb: number;
  databaseKb: number;
  logKb: number;
} & ResidentMemory &
  LoadCounts;

const toKb = (bytes: number): number => Math.round(bytes / 1_024);
const getFileSize = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;
const memoryExpression = 'process.memoryUsage()';
const spacesExpression = "process.getBuiltinModule('v8').getHeapSpaceStatistics()";

export const takeSoakSample = async ({
  minute,
  server,
  agent,
  pid,
  dataDir,
  logPath,
  counts,
}: {
  minute: number;
  server: Inspector;
  agent: Inspector;
  pid: number;
  dataDir: string;
  logPath: string;
  counts: LoadCounts;
}): Promise<SoakSample> => {
  await Promise.all([server.collectGarbage(), agent.collectGarbage()]);
  const { heapUsed, heapTotal, external } = await server.evaluate<NodeJS.MemoryUsage>(memoryExpression);
  const codeBytes = (await server.evaluate<HeapSpaceInfo[]>(spacesExpression))
    .filter(({ space_name }) => space_name.startsWith('code_'))
    .reduce((sum, { space_used_size }) => sum + space_used_size, 0);
  return {
    minute: Number(minute.toFixed(3)),
    heapUsedKb: toKb(heapUsed - codeBytes),
    codeKb: toKb(codeBytes),
    externalKb: toKb(external),
    heapTotalKb: toKb(heapTotal),
    ...parseMemoryMap(readFileSync(`/proc/${pid}/smaps`, 'utf8')),
    handles: await server.evaluate<number>('process.getActiveResourcesInfo().length'),
    fds: readdirSync(`/proc/${pid}/fd`).length,
    agentHeapUsedKb: toKb((await agent.evaluate<NodeJS.MemoryUsage>(memoryExpression)).heapUsed),
    databaseKb: toKb(readdirSync(dataDir).reduce((sum, file) => sum + getFileSize(`${dataDir}/${file}`), 0)),
    logKb: toKb(getFileSize(logPath)),
    ...counts,
  };
};
