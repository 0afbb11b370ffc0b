// The contents of simulated volumes. They have only regular files: owners, modes and links need a real engine.
import type { FileContent, Volume } from './model.ts';

export const getFileSize = (content: FileContent): number =>
  typeof content === 'number' ? content : content.length;

export const getVolumeFiles = ({ files, bytes }: Volume): Map<string, FileContent> =>
  files ?? new Map(bytes > 0 ? [['data', bytes]] : []);

export const measureVolume = ({ files, bytes }: Volume): number =>
  files ? [...files.values()].reduce<number>((sum, content) => sum + getFileSize(content), 0) : bytes;

const zeros = Buffer.alloc(256 * 1024);

export function* readContent(content: FileContent): Generator<Buffer> {
  if (typeof content !== 'number') yield content;
  else for (let left = content; left > 0; left -= zeros.length) yield zeros.subarray(0, left);
}

/** A file stays a number for as long as it has only zeros. */
export const appendContent = (content: FileContent, chunk: Buffer): FileContent =>
  typeof content === 'number' && chunk.equals(zeros.subarray(0, chunk.length))
    ? content + chunk.length
    : Buffer.concat([...readContent(content), chunk]);
