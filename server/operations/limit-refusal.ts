// Limits what a refused operation adds to the database. A refusal costs its caller nothing, and audit records are
// never deleted.
import {
  type Limits,
  measureStoredBytes,
  type Shorten,
  shortenFinding,
  shortenJson,
  shortenTargets,
  shortenText,
  shortenToFit,
} from '../platform/shorten.ts';
import type { Operation, Warning } from './operation.ts';

/** The rest of 64 kB is for what cannot be shortened, such as ids, hashes, the actor and the idempotency key. */
const maxRefusalBytes = 48_000;
/** The share of the request. It holds about 25 targets, or 9 kB of input. */
const maxRequestBytes = 27_000;

/** `copies` is how often the operation's row, its audit records, their indexes and the events have the field. */
type Field = { name: keyof Operation; copies: number; fit(operation: Operation, maxBytes: number): unknown };

const defineField = <Name extends keyof Operation>(
  name: Name,
  copies: number,
  shorten: Shorten<Operation[Name]>,
): Field => ({
  name,
  copies,
  fit: (operation, maxBytes) => shortenToFit(operation[name], maxBytes, shorten),
});

const shortenFindings = <Finding extends { message: string }>(
  findings: Finding[],
  limits: Limits,
): Finding[] => findings.slice(0, limits.maxItems).map((finding) => shortenFinding(finding, limits));

const requestFields = [
  defineField('input', 3, shortenJson),
  defineField('targets', 9, shortenTargets),
  defineField('reason', 8, (reason, limits) => reason && shortenText(reason, limits)),
];

const resultFields = [
  defineField('failure', 4, (failure, limits) => failure && shortenFinding(failure, limits)),
  // Clients offer an override for each name, so the first guard of each name comes first.
  defineField('guards', 2, (guards, limits) => {
    const firsts = guards.filter((item) => item === guards.find(({ guard }) => guard === item.guard));
    return shortenFindings([...new Set([...firsts, ...guards])], limits);
  }),
  defineField('warnings', 2, shortenFindings),
  // The readers of these rely on their shape, so they are stored completely or not at all.
  defineField('impact', 2, () => null),
  defineField('report', 1, () => null),
  defineField('plan', 1, () => null),
  defineField('locks', 1, () => []),
  defineField('stacks', 1, () => []),
];

const measureFields = (operation: Operation, fields: readonly Field[]): number =>
  fields.reduce((sum, { name, copies }) => sum + copies * measureStoredBytes(operation[name]), 0);

/** Small fields stay complete, and the large ones share the bytes that remain. */
const fitFields = (operation: Operation, fields: readonly Field[], maxBytes: number): Operation => {
  const bySize = fields
    .map((field) => ({ field, bytes: measureFields(operation, [field]) }))
    .sort((a, b) => a.bytes - b.bytes);
  const result = { ...operation };
  let remainingBytes = maxBytes;
  for (const [index, { field }] of bySize.entries()) {
    const share = remainingBytes / (bySize.length - index);
    Object.assign(result, { [field.name]: field.fit(operation, share / field.copies) });
    remainingBytes -= measureFields(result, [field]);
  }
  return result;
};

/** Whether a refusal could not store all of the input, the targets and the reason. */
export const isLargeRequest = (operation: Operation): boolean =>
  measureFields(operation, requestFields) > maxRequestBytes;

/** @param operation must be redacted. */
export const shortenRequest = (operation: Operation): Operation =>
  fitFields(operation, requestFields, maxRequestBytes);

/**
 * Returns a refused operation as it is stored. If anything is shortened or left out, a warning says so.
 * @param operation must be redacted.
 */
export const shortenRefusal = (operation: Operation): Operation => {
  const request = shortenRequest(operation);
  const result = fitFields(request, resultFields, maxRefusalBytes - measureFields(request, requestFields));
  const names = [...requestFields, ...resultFields]
    .map(({ name }) => name)
    .filter((name) => result[name] !== operation[name]);
  if (names.length === 0) return operation;
  const warning: Warning = {
    code: 'SHORTENED',
    message: `this refusal was too large to store, so Skep shortened or left out its ${names.join(', ')}. Repeat the request as a dry run to see all findings`,
    target: null,
  };
  return { ...result, warnings: [...result.warnings, warning] };
};
