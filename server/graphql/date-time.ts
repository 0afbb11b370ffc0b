// Parses the values of the scalar DateTime.
import { DateTimeISOResolver } from 'graphql-scalars';
import { Failure } from '../platform/failure.ts';

/** SQLite compares times as text, which orders only years with four digits. An offset can lead beyond them. */
const minMs = Date.parse('0000-01-01T00:00:00.000Z');
const maxMs = Date.parse('9999-12-31T23:59:59.999Z');

/** @throws Failure BAD_USER_INPUT */
export const parseDateTime = (value: unknown): Date => {
  try {
    const timeMs = DateTimeISOResolver.parseValue(value).getTime();
    return new Date(Math.min(Math.max(timeMs, minMs), maxMs));
  } catch {
    throw new Failure(
      'BAD_USER_INPUT',
      'a DateTime must have a date, a time with seconds and a time zone, such as 2027-01-31T08:00:00Z',
    );
  }
};
