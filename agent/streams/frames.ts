// Parses the frames in which the engine sends the output of a program without a terminal.
import { CommandFailure } from '../commands/failure.ts';

/**
 * Calls `onFrame` for each complete frame.
 * @returns the bytes of the incomplete last frame.
 * @throws CommandFailure if the engine sends an error frame
 */
export function splitFrames(bytes: Buffer, onFrame: (stream: 1 | 2, frame: Buffer) => void): Buffer {
  let offset = 0;
  while (bytes.length - offset >= 8) {
    const kind = bytes[offset];
    const end = offset + 8 + bytes.readUInt32BE(offset + 4);
    if (end > bytes.length) break;
    const frame = bytes.subarray(offset + 8, end);
    if (kind === 3) throw new CommandFailure('FAILED', 'ENGINE_ERROR', frame.toString('utf8').trim());
    onFrame(kind === 2 ? 2 : 1, frame);
    offset = end;
  }
  return bytes.subarray(offset);
}
