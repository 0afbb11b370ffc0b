// Checks the tar archive of a volume as it passes, and sums up its entries. It keeps no file in memory.
import type { VolumeSummary } from '../../protocol/volume-transfer.ts';
import { createDigest } from './digest.ts';
import { volumeFolder } from './holders.ts';
import { blockSize, damaged, parseHeader, parsePaxRecords, type TarHeader } from './tar-header.ts';

const types = { file: '0', symlink: '2', characterDevice: '3', blockDevice: '4', paxRecords: 'x' };
/** The limit of Go's reader. */
const maxPaxBytes = 2 ** 20;
/** The engine sets the time 0 for any that does not fit into 64 bits of nanoseconds since 1970. */
const maxMtimeSeconds = 9_223_372_036;
const zeroBlock = Buffer.alloc(blockSize);

/**
 * Lists what a copy keeps of an entry. The raw header would not do: 20.10 adds the names of owners, and the file type
 * to the mode.
 */
const formatEntry = (header: TarHeader, records: ReadonlyMap<string, string>): string => {
  const { type, path, linkPath, size, mode, uid, gid, mtimeSeconds, device } = header;
  const mtime = mtimeSeconds < 0 || mtimeSeconds > maxMtimeSeconds ? 0 : mtimeSeconds;
  const isDevice = type === types.characterDevice || type === types.blockDevice;
  const capabilities = records.get('SCHILY.xattr.security.capability') ?? '';
  return JSON.stringify([
    type,
    path,
    linkPath,
    size,
    mode & 0o7777,
    uid,
    gid,
    mtime,
    isDevice && device,
    capabilities,
  ]);
};

const isInVolume = (path: string): boolean => {
  const [first, ...rest] = path.split('/');
  return first === volumeFolder && !rest.includes('..');
};

/**
 * `write` and `finish` throw CommandFailure COPY_DAMAGED.
 * @param withDigest - without it, the summary's digest is empty
 */
export function createArchiveScanner({ withDigest }: { withDigest: boolean }) {
  // The engine lists each folder in the order of its names, so one hash over all entries is enough.
  const hash = withDigest ? createDigest() : null;
  const block = Buffer.alloc(blockSize);
  let blockLength = 0;
  let contentLeft = 0;
  let paddingLeft = 0;
  /** The text of the PAX records that are being read. */
  let paxText: string | null = null;
  let zeroBlocks = 0;
  let bytes = 0;
  let entries = 0;

  const readBlock = (): void => {
    if (block.equals(zeroBlock)) {
      zeroBlocks += 1;
      return;
    }
    if (zeroBlocks > 0) throw damaged('continues after its end');
    const records = parsePaxRecords(paxText ?? '');
    const header = parseHeader(block, records);
    const isPax = header.type === types.paxRecords;
    paxText = isPax ? '' : null;
    contentLeft = isPax || header.type === types.file ? header.size : 0;
    paddingLeft = (blockSize - (contentLeft % blockSize)) % blockSize;
    if (isPax && header.size > maxPaxBytes) throw damaged('has a damaged header');
    if (isPax) return;
    if (!isInVolume(header.path)) throw damaged('has an entry outside the volume');
    entries += 1;
    if (header.type === types.symlink) bytes += header.linkPath.length;
    hash?.update(Buffer.from(formatEntry(header, records)));
  };

  /** Returns how many bytes it has consumed. */
  const readPart = (chunk: Buffer, start: number): number => {
    const available = chunk.length - start;
    if (contentLeft > 0) {
      const length = Math.min(contentLeft, available);
      contentLeft -= length;
      if (paxText !== null) paxText += chunk.toString('latin1', start, start + length);
      else {
        bytes += length;
        hash?.update(chunk.subarray(start, start + length));
      }
      return length;
    }
    if (paddingLeft > 0) {
      const length = Math.min(paddingLeft, available);
      paddingLeft -= length;
      return length;
    }
    const length = chunk.copy(block, blockLength, start);
    blockLength = (blockLength + length) % blockSize;
    if (blockLength === 0) readBlock();
    return length;
  };

  return {
    write: (chunk: Buffer): void => {
      for (let start = 0; start < chunk.length;) start += readPart(chunk, start);
    },
    /** The size of the entries so far, as in `VolumeSummary`. */
    bytes: (): number => bytes,
    /** Requires the end marker, which is two blocks of zeros. */
    finish: (): VolumeSummary => {
      if (zeroBlocks < 2 || blockLength > 0 || paxText !== null || entries === 0) throw damaged('ends early');
      return { bytes, entries, digest: hash?.finish() ?? '' };
    },
  };
}
