// Reads a volume through a holder, to send it to the server or only to summarize it. The engine answers 200 also when
// it skips files or stops early, so the last item is sent only after the archive has passed every check.
import type { VolumeDetails } from '../../protocol/results/volumes.ts';
import type { AgentChannel, StreamArgs } from '../../protocol/streams.ts';
import type { VolumeSummary } from '../../protocol/volume-transfer.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import { CommandFailure } from '../commands/failure.ts';
import { createArchiveScanner } from './archive-scanner.ts';
import type { VolumeDeps } from './deps.ts';
import { volumeFolder } from './holders.ts';
import { describeVolumes, measureVolumes } from './inspect-volumes.ts';
import { createProgressReporter } from './report-progress.ts';
import { createStallGuard } from './stall-guard.ts';
import { damaged } from './tar-header.ts';
import { assertNoSkepFiles, assertNoUsernsRemap, assertPlainAndIdle, refuse } from './volume-rules.ts';

/** A command's result waits behind one chunk at most. Smaller ones cost more CPU. */
const chunkBytes = 256 * 1024;

const changed = (reason: string): CommandFailure => new CommandFailure('FAILED', 'VOLUME_CHANGED', reason);

/** Runs `read` with a holder, and fails if a container has used the volume before or meanwhile. */
const withIdleVolume = <T>(
  deps: VolumeDeps,
  name: string,
  signal: AbortSignal,
  read: (holder: string, volume: VolumeDetails) => Promise<T>,
): Promise<T> =>
  deps.holders.withLock(name, async () => {
    signal.throwIfAborted();
    assertNoUsernsRemap(await deps.engine.info());
    const [before] = await describeVolumes(deps, [name]);
    if (!before) throw refuse('NOT_FOUND', 'it does not exist');
    assertPlainAndIdle(before);
    const result = await deps.holders.withHolder(name, { isReadOnly: true }, async (holder) => {
      await assertNoSkepFiles(deps.engine, holder);
      return read(holder, before);
    });
    const [after] = await describeVolumes(deps, [name]);
    if (!after) throw changed('it was removed while it was read');
    const starts = new Map(before.containers.map(({ id, startedAt }) => [id, startedAt]));
    const user = after.containers.find(({ id, startedAt }) => startedAt !== (starts.get(id) ?? null));
    if (user) throw changed(`the container ${user.name} started on it while it was read`);
    return result;
  });

async function scanVolume(
  { engine, clock }: VolumeDeps,
  holder: string,
  ended: AbortSignal,
  onChunk: (chunk: Buffer, doneBytes: number) => Promise<void>,
): Promise<VolumeSummary> {
  const guard = createStallGuard(clock, ended);
  const scanner = createArchiveScanner({ withDigest: true });
  const archive = await engine.readArchive(holder, `/${volumeFolder}`, guard.signal);
  const chunks: AsyncIterator<Buffer> = archive[Symbol.asyncIterator]();
  const onBreak = (error: unknown): never => {
    throw new CommandFailure(
      'FAILED',
      'ENGINE_UNREACHABLE',
      `the engine closed the connection: ${getErrorMessage(error)}`,
    );
  };
  try {
    for (;;) {
      const next = await guard.watch(chunks.next().catch(onBreak));
      if (next.done) return scanner.finish();
      scanner.write(next.value);
      await onChunk(next.value, scanner.bytes());
    }
  } finally {
    // The engine locks the holder for as long as the request is open.
    archive.destroy();
  }
}

function requireSize(sizes: ReadonlyMap<string, number>, name: string): number {
  const bytes = sizes.get(name);
  if (bytes !== undefined) return bytes;
  throw refuse(
    'VOLUME_UNSUPPORTED',
    'the engine cannot measure it, so a copy could lack files. It may have an unreadable folder, or a path of over 4,096 bytes',
  );
}

/** Joins the engine's small writes into chunks. The channel copies each one, so the buffer is reused. */
function createChunkWriter(channel: AgentChannel<'ExportVolume'>) {
  const buffer = Buffer.allocUnsafe(chunkBytes);
  let length = 0;
  const flush = async (): Promise<void> => {
    if (length > 0) await channel.write(buffer.subarray(0, length));
    length = 0;
  };
  const write = async (data: Buffer): Promise<void> => {
    for (let start = 0; start < data.length;) {
      const copied = data.copy(buffer, length, start);
      start += copied;
      length += copied;
      if (length === chunkBytes) await flush();
    }
  };
  return { write, flush };
}

export async function exportVolume(
  deps: VolumeDeps,
  { volume, bytes: knownBytes, measure }: StreamArgs<'ExportVolume'>,
  channel: AgentChannel<'ExportVolume'>,
): Promise<void> {
  const summary = await withIdleVolume(deps, volume, channel.ended, async (holder, { labels, heldBy }) => {
    // Without its holder, the volume may have been replaced since it was measured.
    const sizes =
      knownBytes != null && heldBy.length > 0
        ? new Map([[volume, knownBytes]])
        : await measureVolumes(deps, channel.ended);
    const bytes = requireSize(sizes, volume);
    const measured = [...sizes].flatMap(([name, size]) =>
      measure?.includes(name) ? { name, bytes: size } : [],
    );
    await channel.write({ source: { bytes, labels, measured } });
    const writer = createChunkWriter(channel);
    const sent = await scanVolume(deps, holder, channel.ended, async (chunk, doneBytes) => {
      if (doneBytes > bytes) throw changed('it grew while it was read');
      await writer.write(chunk);
    });
    await writer.flush();
    // The server has the source read again, which shows any later change. So only a mismatch needs a second walk.
    if (sent.bytes === bytes) return sent;
    if (requireSize(await measureVolumes(deps, channel.ended), volume) !== bytes)
      throw changed('its size changed while it was read');
    throw damaged(`has only ${sent.bytes} of ${bytes} bytes, so the engine has skipped files`);
  });
  await channel.write({ summary });
}

export async function digestVolume(
  deps: VolumeDeps,
  { volume }: StreamArgs<'DigestVolume'>,
  channel: AgentChannel<'DigestVolume'>,
): Promise<void> {
  const report = createProgressReporter(deps.clock, channel);
  const summary = await withIdleVolume(deps, volume, channel.ended, (holder) =>
    scanVolume(deps, holder, channel.ended, (_, doneBytes) => report(doneBytes)),
  );
  await channel.write({ summary });
}
