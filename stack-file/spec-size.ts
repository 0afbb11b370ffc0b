// Checks the size of the specs that a stack produces. A single name or volume in a file can be repeated in
// many of them.
import type { Json } from './conversion.ts';
import { stackLimits } from './limits.ts';
import type { Path } from './value.ts';

/**
 * A lower bound of the JSON length. It stops once above `max`, where JSON.stringify could run out of memory.
 */
const minJsonLength = (value: unknown, max: number): number => {
  if (typeof value === 'string') return value.length;
  if (typeof value !== 'object' || value === null) return 1;
  let length = 2;
  for (const [key, item] of Object.entries(value)) {
    length += (Array.isArray(value) ? 0 : key.length) + minJsonLength(item, max - length);
    if (length > max) break;
  }
  return length;
};

const { specBytes, totalSpecBytes } = stackLimits;

/** @param fail throws for a spec that is too large, alone or together with all previous ones */
export const createSpecSizeCheck = (fail: (path: Path, message: string) => never) => {
  const encoder = new TextEncoder();
  let total = 0;
  /** @param dataBytes the size of a secret's or config's data, which is sent in base64 with its spec */
  return (spec: Json, path: Path, dataBytes = 0): void => {
    const bytes =
      minJsonLength(spec, specBytes) > specBytes ? Infinity : encoder.encode(JSON.stringify(spec)).length;
    total += bytes;
    if (bytes + Math.ceil(dataBytes / 3) * 4 > specBytes)
      fail(
        path,
        `its specification exceeds the limit of ${specBytes} bytes; move large values into configs, or publish fewer ports`,
      );
    if (total > totalSpecBytes)
      fail(
        path,
        `the specifications of the stack exceed the limit of ${totalSpecBytes} bytes; split the stack`,
      );
  };
};
