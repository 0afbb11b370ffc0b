// Lists the logs of this host's containers with their sizes and limits. No log content leaves the agent.
import type { ContainerLog } from '../../protocol/results/disk.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine } from '../engine/engine.ts';
import { listContainers } from '../volumes/holders.ts';
import { estimateLogSize, type LogSample, sampleLog } from './estimate-log-size.ts';
import { hasCode } from './failure.ts';

type EngineContainer = Awaited<ReturnType<Engine['allContainers']>>[number];
type LogOptions = Readonly<Record<string, string>>;
type InspectedLog = { log: ContainerLog; isTerminal: boolean; head: LogSample | null };

/** How much of all logs together the engine may search for one command. */
const maxScanBytes = 2 * 2 ** 30;
const maxContainers = 5_000;

/** Parses a size such as `10m` or `1.5GiB`. Null means no limit. */
function parseLogSize(text: string): number | null {
  const [, amount, unit = ''] = /^(\d+(?:\.\d+)?) ?([kmgtp]?)i?b?$/i.exec(text) ?? [];
  // Whether a driver counts in 1,000 or 1,024 does not matter for an estimate.
  return Number(amount) * 1_000 ** (unit === '' ? 0 : 'kmgtp'.indexOf(unit.toLowerCase()) + 1) || null;
}

/** Other drivers keep a local cache, with the defaults of `local` (https://docs.docker.com/engine/logging/dual-logging/). */
function getMaxBytes(driver: string, options: LogOptions): number | null {
  if (['none', 'journald'].includes(driver) || options['cache-disabled'] === 'true') return 0;
  const prefix = driver === 'json-file' || driver === 'local' ? '' : 'cache-';
  const [defaultSize, defaultCount] = driver === 'json-file' ? ['', 1] : ['20m', 5];
  const size = parseLogSize(options[`${prefix}max-size`] ?? defaultSize);
  return size && size * (Number(options[`${prefix}max-file`]) || defaultCount);
}

/** Returns null if the container was removed meanwhile. */
async function inspectLog(engine: Engine, container: EngineContainer): Promise<InspectedLog | null> {
  const { Id: id, Names, Labels } = container;
  const details = await engine.containerLogConfig(id).catch((error: unknown) => {
    if (hasCode(error, 'NOT_FOUND')) return null;
    throw error;
  });
  if (!details) return null;
  const driver = details.HostConfig?.LogConfig?.Type ?? 'json-file';
  const options = details.HostConfig?.LogConfig?.Config ?? {};
  const maxBytes = getMaxBytes(driver, options);
  const isTerminal = details.Config?.Tty === true;
  // To read a compressed log, the engine unpacks it onto the disk that may be full.
  const isMeasurable = driver === 'json-file' && options.compress !== 'true';
  return {
    log: {
      name: (Names[0] ?? id.slice(0, 12)).replace(/^\//, ''),
      id,
      service: Labels['com.docker.swarm.service.name'] ?? null,
      isRunning: details.State.Running,
      path: details.LogPath || null,
      maxBytes,
      bytes: maxBytes === 0 ? 0 : null,
      countedBytes: 0,
    },
    isTerminal,
    head: isMeasurable ? await sampleLog({ engine, container: id, isTerminal }, Infinity) : null,
  };
}

async function readLogSizes(engine: Engine): Promise<ResultOf<'ReadLogSizes'>> {
  const containers = await listContainers(engine);
  const inspected: InspectedLog[] = [];
  for (const container of containers.slice(0, maxContainers)) {
    const item = await inspectLog(engine, container);
    if (item) inspected.push(item);
  }
  let remainingBytes = maxScanBytes;
  let remainingLogs = inspected.filter(({ head }) => head?.hasMore).length;
  const logs: ContainerLog[] = [];
  for (const { log, isTerminal, head } of inspected) {
    if (head === null) {
      logs.push(log);
      continue;
    }
    const budgetBytes = remainingBytes / Math.max(1, remainingLogs);
    const source = { engine, container: log.id, isTerminal };
    const { bytes, countedBytes, scannedBytes } = await estimateLogSize(source, head, budgetBytes);
    remainingBytes = Math.max(0, remainingBytes - scannedBytes);
    if (head.hasMore) remainingLogs -= 1;
    const limit = (size: number): number => Math.round(Math.min(size, log.maxBytes ?? size));
    logs.push({ ...log, bytes: limit(bytes), countedBytes: limit(countedBytes) });
  }
  return { logs, omitted: Math.max(0, containers.length - maxContainers) };
}

/** Concurrent callers share one measurement. */
export function createLogSizeReader(engine: Engine): () => Promise<ResultOf<'ReadLogSizes'>> {
  let pendingRead: Promise<ResultOf<'ReadLogSizes'>> | undefined;
  return () => {
    pendingRead ??= readLogSizes(engine).finally(() => {
      pendingRead = undefined;
    });
    return pendingRead;
  };
}
