// Creates a volume from the archive that the server sends. The volume is removed again unless the archive is complete,
// its last item has arrived, and the disk is flushed.
import { once } from 'node:events';
import { statfs } from 'node:fs/promises';
import { PassThrough } from 'node:stream';
import type { AgentChannel, StreamArgs } from '../../protocol/streams.ts';
import { copyLabel, diskReserveBytes, importInputSchema } from '../../protocol/volume-transfer.ts';
import { formatBytes } from '../../shared/format-bytes.ts';
import { CommandFailure } from '../commands/failure.ts';
import type { EngineInfo } from '../engine/engine-schemas.ts';
import { readVolumeDisk } from '../observe/usage-disks.ts';
import { createArchiveScanner } from './archive-scanner.ts';
import type { VolumeDeps } from './deps.ts';
import { createBackgroundFlusher, flushDisks, requireSyncProgram } from './flush.ts';
import { removeOwnCopy } from './remove-volume.ts';
import { createProgressReporter } from './report-progress.ts';
import { createStallGuard } from './stall-guard.ts';
import { damaged } from './tar-header.ts';
import { assertNoUsernsRemap, refuse } from './volume-rules.ts';

/** This much of an archive has 8,192 entries at most, which take 32 MiB in blocks of 4 KiB. */
const roomCheckIntervalBytes = 4 * 2 ** 20;
const inodeReserve = 1_000;

/** Other tasks write to the same disk, and small files take more than their size, so this is checked repeatedly. */
async function assertRoom({ hostRoot }: VolumeDeps, info: EngineInfo, neededBytes: number): Promise<void> {
  const disk = await readVolumeDisk(info, hostRoot, statfs);
  if (disk === null) return;
  const freeBytes = disk.bavail * disk.bsize;
  if (freeBytes < neededBytes + diskReserveBytes)
    throw refuse(
      'DISK_FULL',
      `the disk has ${formatBytes(freeBytes)} free, but the copy needs ${formatBytes(neededBytes)} more, and ${formatBytes(diskReserveBytes)} must stay free`,
    );
  if (disk.files > 0 && disk.ffree < inodeReserve)
    throw refuse('DISK_FULL', 'the disk is running out of inodes');
}

const toUploadFailure = (error: unknown): unknown =>
  error instanceof CommandFailure && /no space left on device|disk quota exceeded/.test(error.message)
    ? new CommandFailure('FAILED', 'DISK_FULL', 'the disk is full')
    : error;

async function receiveArchive(
  deps: VolumeDeps,
  {
    holder,
    info,
    bytes,
    syncProgram,
  }: { holder: string; info: EngineInfo; bytes: number; syncProgram: string },
  channel: AgentChannel<'ImportVolume'>,
): Promise<void> {
  const guard = createStallGuard(deps.clock, channel.ended);
  const scanner = createArchiveScanner({ withDigest: false });
  const report = createProgressReporter(deps.clock, channel);
  const flushInBackground = createBackgroundFlusher(syncProgram, channel.ended);
  const archive = new PassThrough();
  // The archive is unpacked above the volume, because the engine would not restore the owner and mode of `.`.
  const upload = deps.engine.writeArchive(holder, '/', archive, guard.signal).catch((error: unknown) => {
    guard.abort(toUploadFailure(error));
    throw error;
  });
  upload.catch(() => {});
  let uncheckedBytes = 0;
  try {
    for await (const data of channel.read()) {
      guard.signal.throwIfAborted();
      if (!Buffer.isBuffer(data)) {
        const expected = importInputSchema.safeParse(data).data?.summary;
        const received = scanner.finish();
        if (received.bytes !== expected?.bytes || received.entries !== expected.entries)
          throw damaged('differs from what the source sent');
        archive.end();
        return await guard.watch(upload);
      }
      scanner.write(data);
      if (scanner.bytes() > bytes) throw damaged('is larger than the source');
      uncheckedBytes += data.length;
      if (uncheckedBytes >= roomCheckIntervalBytes) {
        uncheckedBytes = 0;
        await assertRoom(deps, info, bytes - scanner.bytes());
      }
      if (!archive.write(data)) await guard.watch(once(archive, 'drain', { signal: guard.signal }));
      flushInBackground(data.length);
      await report(scanner.bytes());
    }
    throw new CommandFailure('FAILED', 'INTERRUPTED', 'the transfer ended without its last message');
  } finally {
    guard.abort(null);
  }
}

export async function importVolume(
  deps: VolumeDeps,
  { volume, operation, labels, bytes }: StreamArgs<'ImportVolume'>,
  channel: AgentChannel<'ImportVolume'>,
): Promise<void> {
  const { engine, holders } = deps;
  await holders.withLock(volume, async () => {
    channel.ended.throwIfAborted();
    const syncProgram = requireSyncProgram();
    const info = await engine.info();
    assertNoUsernsRemap(info);
    const nameTaken = refuse('NAME_TAKEN', 'a volume of this name exists already');
    if ((await removeOwnCopy(deps, volume, operation)) === 'foreign') throw nameTaken;
    await assertRoom(deps, info, bytes);
    try {
      const Labels = { ...labels, [copyLabel]: operation };
      const created = await engine.createVolume({ Name: volume, Driver: 'local', Labels });
      // The engine also answers 201 if somebody else has just created the volume.
      if (created.Labels[copyLabel] !== operation) throw nameTaken;
      await holders.hold(volume, operation);
      await holders.withHolder(volume, { isReadOnly: false }, (holder) =>
        receiveArchive(deps, { holder, info, bytes, syncProgram }, channel),
      );
      await flushDisks(syncProgram, channel.ended);
    } catch (error) {
      // A partial copy has the real name, so a task could start on it. If this fails too, the server removes it later.
      await removeOwnCopy(deps, volume, operation).catch(() => {});
      throw error;
    }
  });
  await channel.write({ isFlushed: true });
}
