// Checks the size of the specifications that a stack becomes. One name or volume of a file can be repeated in many of them.
import type { Json } from './converting.ts';
import { stackLimits } from './limits.ts';
import type { Path } from './value.ts';

/** A lower bound of the length as JSON. It stops above `max`, where JSON.stringify could exhaust the memory. */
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

/** @param fail throws, for a specification that is too large alone or with all earlier ones */
export const createSpecSizeCheck = (fail: (path: Path, message: string) => never) => {
  const encoder = new TextEncoder();
  let total = 0;
  /** @param dataBytes of a secret or config, which is sent with its specification in base64 */
  return (spec: Json, at: Path, dataBytes = 0): void => {
    const bytes =
      minJsonLength(spec, specBytes) > specBytes ? Infinity : encoder.encode(JSON.stringify(spec)).length;
    total += bytes;
    if (bytes + Math.ceil(dataBytes / 3) * 4 > specBytes)
      fail(
        at,
        `its specification exceeds the limit of ${specBytes} bytes; move large values into configs, or publish fewer ports`,
      );
    if (total > totalSpecBytes)
      fail(
        at,
        `the specifications of the stack exceed the limit of ${totalSpecBytes} bytes; split the stack`,
      );
  };
};
