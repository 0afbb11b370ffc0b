// Parses the headers of a tar archive (POSIX.1-2001). The tar libraries of npm decode names and PAX records as UTF-8,
// which makes different names equal, so all text is kept as latin1 here: one character for each byte.
import { CommandFailure } from '../commands/failure.ts';

export const blockSize = 512;

export type TarHeader = {
  /** The type flag, such as `0` for a file. */
  type: string;
  path: string;
  linkPath: string;
  size: number;
  mode: number;
  uid: number;
  gid: number;
  mtimeSeconds: number;
  device: readonly [major: number, minor: number];
};

export const damaged = (reason: string): CommandFailure =>
  new CommandFailure('FAILED', 'COPY_DAMAGED', `its archive ${reason}`);

const readText = (block: Buffer, start: number, length: number): string => {
  const end = block.indexOf(0, start);
  return block.toString('latin1', start, end < 0 ? start + length : Math.min(end, start + length));
};

/** A number is octal, or in base 256 if its first bit is set. */
const readNumber = (block: Buffer, start: number, length: number): number => {
  if (block.readUInt8(start) < 0x80) return Number(`0o0${readText(block, start, length).trim()}`);
  return Number(BigInt.asIntN(length * 8 - 1, BigInt(`0x${block.toString('hex', start, start + length)}`)));
};

/** The field of the checksum itself counts as spaces. */
const computeChecksum = (block: Buffer): number => {
  let sum = 0;
  for (let index = 0; index < blockSize; index += 1)
    sum += index >= 148 && index < 156 ? 0x20 : (block[index] ?? 0);
  return sum;
};

/**
 * @param records - the PAX records that precede this header, which replace its fields
 * @throws CommandFailure COPY_DAMAGED
 */
export function parseHeader(block: Buffer, records: ReadonlyMap<string, string>): TarHeader {
  if (readNumber(block, 148, 8) !== computeChecksum(block)) throw damaged('has a damaged header');
  const getNumber = (key: string, start: number, length: number): number =>
    Math.floor(Number(records.get(key) ?? readNumber(block, start, length)));
  const name = readText(block, 0, 100);
  const prefix = readText(block, 257, 6) === 'ustar' ? readText(block, 345, 155) : '';
  const size = getNumber('size', 124, 12);
  if (!Number.isSafeInteger(size) || size < 0) throw damaged('has a damaged header');
  return {
    type: readText(block, 156, 1) || '0',
    path: records.get('path') ?? (prefix === '' ? name : `${prefix}/${name}`),
    linkPath: records.get('linkpath') ?? readText(block, 157, 100),
    size,
    mode: readNumber(block, 100, 8),
    uid: getNumber('uid', 108, 8),
    gid: getNumber('gid', 116, 8),
    mtimeSeconds: getNumber('mtime', 136, 12),
    device: [readNumber(block, 329, 8), readNumber(block, 337, 8)],
  };
}

/**
 * Parses records of the form `LENGTH KEY=VALUE\n`, whose values can contain any byte.
 * @throws CommandFailure COPY_DAMAGED
 */
export function parsePaxRecords(text: string): Map<string, string> {
  const records = new Map<string, string>();
  for (let start = 0; start < text.length;) {
    const space = text.indexOf(' ', start);
    const equals = text.indexOf('=', space);
    const end = start + Number(text.slice(start, space));
    if (space < 0 || equals < 0 || !(equals < end) || text[end - 1] !== '\n')
      throw damaged('has a damaged header');
    records.set(text.slice(space + 1, equals), text.slice(equals + 1, end - 1));
    start = end;
  }
  return records;
}
