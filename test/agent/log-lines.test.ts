// Some log drivers write timestamps in the host's time zone; the agent reports all of them in UTC.
import { describe, expect, it } from 'vitest';
import { createLogParser } from '../../agent/streams/log-lines.ts';

const toFrame = (text: string): Buffer => {
  const header = Buffer.from([1, 0, 0, 0, 0, 0, 0, 0]);
  header.writeUInt32BE(Buffer.byteLength(text), 4);
  return Buffer.concat([header, Buffer.from(text)]);
};
const utc = '2026-12-31T23:15:20.123456789Z';
/** The engine splits longer lines. */
const fullPiece = 'x'.repeat(16 * 1024);

describe.each([utc, '2027-01-01T00:15:20.123456789+01:00', '2026-12-31T19:45:20.123456789-03:30'])(
  'a log with timestamps such as %s',
  (time) => {
    it.each([
      { isTerminal: false, chunkSize: 100_000 },
      { isTerminal: false, chunkSize: 7 },
      { isTerminal: true, chunkSize: 100_000 },
      { isTerminal: true, chunkSize: 7 },
    ])('is read with %o', ({ isTerminal, chunkSize }) => {
      const pieces = ['one\n', '\n', fullPiece, 'rest\n', 'end'].map((text) => `${time} ${text}`);
      const bytes = Buffer.concat(pieces.map((piece) => (isTerminal ? Buffer.from(piece) : toFrame(piece))));
      const parser = createLogParser({ isTerminal, hasDetails: false });
      const lines = [];
      for (let start = 0; start < bytes.length; start += chunkSize)
        lines.push(...parser.take(bytes.subarray(start, start + chunkSize)));
      lines.push(...parser.rest());
      expect(lines).toEqual(['one', '', `${fullPiece}rest`, 'end'].map((text) => [utc, 1, text]));
    });

    it('keeps the details of a split line once', () => {
      const parser = createLogParser({ isTerminal: false, hasDetails: true });
      const frames = [`${time} team=a ${fullPiece}`, `${time} team=a rest\n`].map(toFrame);
      expect(parser.take(Buffer.concat(frames))).toEqual([[utc, 1, `team=a ${fullPiece}rest`]]);
    });
  },
);
