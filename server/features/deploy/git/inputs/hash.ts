// Hashes JSON whatever the order of its keys.
import { createHash } from 'node:crypto';
import { isObject } from '../../../../../shared/json.ts';

const sortKeys = (_: string, value: unknown): unknown =>
  isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;

export const hashJson = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value, sortKeys)).digest('hex');
