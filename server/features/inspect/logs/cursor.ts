// Encodes the position of a log stream as an opaque cursor that callers pass back.
import * as z from 'zod';
import type { LogPosition } from '../../../../protocol/streams.ts';
import { invalidInput } from '../../../platform/failure.ts';

/** `startedAt` is in milliseconds since the epoch. Tasks created after it are read from their first line. */
export type LogCursor = { startedAt: number; positions: ReadonlyMap<string, LogPosition> };

const cursorSchema = z.tuple([
  z.number().min(0).max(8.64e15),
  z.record(z.string(), z.tuple([z.string().length(30), z.number().int().min(0)])),
]);

export const encodeLogCursor = ({ startedAt, positions }: LogCursor): string => {
  const encodedPositions = [...positions].map(([task, { at, count }]) => [task, [at, count]]);
  return Buffer.from(JSON.stringify([startedAt, Object.fromEntries(encodedPositions)])).toString('base64url');
};

/** @throws Failure BAD_USER_INPUT */
export const decodeLogCursor = (text: string): LogCursor => {
  try {
    const [startedAt, encodedPositions] = cursorSchema.parse(
      JSON.parse(Buffer.from(text, 'base64url').toString()),
    );
    const positions = Object.entries(encodedPositions).map(
      ([task, [at, count]]) => [task, { at, count }] as const,
    );
    return { startedAt, positions: new Map(positions) };
  } catch {
    throw invalidInput('after', 'this cursor does not belong to logs', 'use the cursor of a batch');
  }
};
