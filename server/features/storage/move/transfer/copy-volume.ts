// Copies a volume from one host to another through the server's memory, and verifies the copy. See README.md.
import {
  exportOutputSchema,
  importOutputSchema,
  type VolumeSummary,
} from '../../../../../protocol/volume-transfer.ts';
import { Failure } from '../../../../platform/failure.ts';
import type { StreamDeps } from './deps.ts';
import { digestVolume } from './digest-volume.ts';
import {
  createVolumeFailure,
  openVolumeStream,
  requireHost,
  type VolumeStream,
  withStreams,
} from './volume-stream.ts';

/** Each phase counts from 0 to `totalBytes`, the size of the volume. */
export type CopyProgress = { phase: 'copy' | 'verify'; doneBytes: number; totalBytes: number };

export type CopyVolumeOptions = {
  sourceHostId: string;
  targetHostId: string;
  volume: string;
  /** It becomes a label of the copy. A copy with the same label is replaced, so a failed call can be repeated. */
  operationId: string;
  /** Has a key for each volume of a move. The first copy fills in the sizes, so that the engine measures only once. */
  sizes?: Map<string, number | null>;
  signal: AbortSignal;
  /** Called a few times a second at most. */
  onProgress?: (progress: CopyProgress) => void;
};

/** Passes the archive and then its summary on to the target. */
const relayArchive = async (
  items: AsyncIterable<unknown>,
  source: VolumeStream<'ExportVolume'>,
  target: VolumeStream<'ImportVolume'>,
): Promise<VolumeSummary> => {
  for await (const data of items) {
    const item = Buffer.isBuffer(data) ? data : exportOutputSchema.parse(data);
    if ('source' in item) break;
    // If the target has ended the channel, `waitForFlush` reports why.
    await target.channel.write(item);
    if ('summary' in item) return item.summary;
  }
  throw source.getEndError();
};

const waitForFlush = async (
  { channel, getEndError }: VolumeStream<'ImportVolume'>,
  onProgress: (doneBytes: number) => void,
): Promise<void> => {
  for await (const data of channel.read()) {
    const item = importOutputSchema.parse(data);
    if ('isFlushed' in item) return;
    onProgress(item.doneBytes);
  }
  throw getEndError();
};

const transferVolume = async (
  deps: StreamDeps,
  { sourceHostId, targetHostId, volume, operationId, sizes, signal, onProgress }: CopyVolumeOptions,
): Promise<VolumeSummary> => {
  const source = openVolumeStream(
    deps,
    requireHost(deps, sourceHostId),
    { kind: 'ExportVolume', volume, bytes: sizes?.get(volume), measure: [...(sizes?.keys() ?? [])] },
    signal,
  );
  const items = source.channel.read();
  const first = exportOutputSchema.safeParse((await items.next()).value).data;
  if (first === undefined || !('source' in first)) throw source.getEndError();
  const { bytes, labels, measured = [] } = first.source;
  for (const other of measured) sizes?.set(other.name, other.bytes);
  const report = (doneBytes: number): void => onProgress?.({ phase: 'copy', doneBytes, totalBytes: bytes });
  report(0);
  const body = { kind: 'ImportVolume', volume, operation: operationId, labels, bytes } as const;
  const target = openVolumeStream(deps, requireHost(deps, targetHostId), body, signal);
  const [summary] = await Promise.all([relayArchive(items, source, target), waitForFlush(target, report)]);
  report(bytes);
  return summary;
};

/** The source is read again as well, because no size shows that a file was overwritten while it was sent. */
const verifyCopy = async (
  deps: StreamDeps,
  { sourceHostId, targetHostId, volume, signal, onProgress }: CopyVolumeOptions,
  sent: VolumeSummary,
): Promise<void> => {
  const doneBytes = new Map([sourceHostId, targetHostId].map((hostId) => [hostId, 0]));
  const report = (hostId: string, bytes: number): void => {
    doneBytes.set(hostId, bytes);
    const slowest = Math.min(sent.bytes, ...doneBytes.values());
    onProgress?.({ phase: 'verify', doneBytes: slowest, totalBytes: sent.bytes });
  };
  const isUnchanged = async (hostId: string): Promise<boolean> => {
    const options = { hostId, volume, signal, onProgress: (bytes: number) => report(hostId, bytes) };
    const { digest } = await digestVolume(deps, options);
    report(hostId, sent.bytes);
    return digest === sent.digest;
  };
  report(sourceHostId, 0);
  const [isSourceEqual, isCopyEqual] = await Promise.all([
    isUnchanged(sourceHostId),
    isUnchanged(targetHostId),
  ]);
  if (!isSourceEqual)
    throw createVolumeFailure(
      requireHost(deps, sourceHostId),
      volume,
      'VOLUME_CHANGED',
      'it changed while it was copied',
    );
  if (!isCopyEqual)
    throw createVolumeFailure(
      requireHost(deps, targetHostId),
      volume,
      'COPY_DAMAGED',
      'the copy differs from its source',
    );
};

/**
 * Returns only if the target has a complete copy on its disk. It never changes the source. After a failure the target
 * can still have a volume of this name, so call `removeVolumeCopy` before a task may start there.
 * @throws Failure NOT_FOUND, VOLUME_UNSUPPORTED, IN_USE, VOLUME_CHANGED (source); NAME_TAKEN, DISK_FULL, FLUSH_FAILED
 * (target); COPY_DAMAGED, NOT_ALLOWED, HOST_OFFLINE, INTERRUPTED, an engine's failure; or the reason of `signal`.
 */
export const copyVolume = (deps: StreamDeps, options: CopyVolumeOptions): Promise<VolumeSummary> =>
  withStreams(options.signal, async (signal) => {
    if (options.sourceHostId === options.targetHostId)
      throw new Failure('BAD_USER_INPUT', `volume ${options.volume} cannot be copied to its own host`);
    const summary = await transferVolume(deps, { ...options, signal });
    await verifyCopy(deps, { ...options, signal }, summary);
    return summary;
  });
