// Shortens values to a size in bytes, and marks each cut. Callers redact first, because redaction may not recognize a
// part of a secret.
import type { FailureInfo } from './failure.ts';
import { type FindingDetails, formatSubject, maskFindingDetails, namePattern } from './finding.ts';

/** The most characters of a text, and the most items of a list or an object. */
export type Limits = { maxLength: number; maxItems: number };
export type Shorten<Value> = (value: Value, limits: Limits) => Value;

const initialMaxLength = 16_384;
const minMaxLength = 16;
const charactersPerItem = 8;
/** A target with an ordinary name keeps all of it, even in a long list. */
const minNameLength = 64;
const maxDepth = 12;
/** An input keeps all of its own fields. */
const maxRootFields = 64;

const formatCut = (count: number, noun: string): string => `[shortened: ${count} more ${noun}]`;

/** An event has the JSON of an audit record inside a JSON string, so this counts the escapes of both. */
export const measureStoredBytes = (value: unknown): number =>
  Buffer.byteLength(JSON.stringify(JSON.stringify(value ?? null)));

/** Applies ever lower limits until the value fits. If even the lowest do not suffice, it returns their result. */
export const shortenToFit = <Value>(value: Value, maxBytes: number, shorten: Shorten<Value>): Value => {
  let result = value;
  for (
    let maxLength = initialMaxLength;
    maxLength >= minMaxLength && measureStoredBytes(result) > maxBytes;
    maxLength = Math.floor(maxLength * 0.75)
  )
    result = shorten(value, { maxLength, maxItems: Math.floor(maxLength / charactersPerItem) - 1 });
  return result;
};

/** Cuts between words if it can, because only a whole name can be hidden from a reader who may not see it. */
export const shortenText: Shorten<string> = (text, { maxLength }) => {
  if (text.length <= maxLength) return text;
  const wordEnd = text.lastIndexOf(' ', maxLength);
  const start = text.slice(0, wordEnd > 0 ? wordEnd : maxLength).replace(/[\uD800-\uDBFF]$/, '');
  return `${start} ${formatCut(text.length - start.length, 'characters')}`;
};

/** Use it only for JSON whose readers expect no shape: a cut list ends with a string, whatever its items are. */
export const shortenJson: Shorten<unknown> = (root, limits) => {
  // Without a total, a tree with few children at each level could have any size.
  let remaining = maxRootFields + limits.maxLength;
  const visit = (value: unknown, depth: number): unknown => {
    if (typeof value === 'string') return shortenText(value, limits);
    if (value === null || typeof value !== 'object') return value;
    const entries = Object.entries(value);
    const maxItems = depth === 0 ? maxRootFields : depth < maxDepth ? limits.maxItems : 0;
    const retained = entries.slice(0, Math.min(maxItems, remaining));
    remaining -= retained.length;
    const omitted = entries.length - retained.length;
    if (Array.isArray(value))
      return [
        ...retained.map(([, item]) => visit(item, depth + 1)),
        ...(omitted > 0 ? [formatCut(omitted, 'items')] : []),
      ];
    return Object.fromEntries([
      ...retained.map(([key, item]) => [
        depth === 0 ? key : shortenText(key, limits),
        visit(item, depth + 1),
      ]),
      ...(omitted > 0 ? [[formatCut(omitted, 'fields'), null]] : []),
    ]);
  };
  return visit(root, 0);
};

/** A last target of the kind OMITTED stands for those that were left out. */
export const shortenTargets = <Target extends { kind: string; id: string | null; name: string }>(
  targets: readonly Target[],
  limits: Limits,
): Target[] => {
  const retained = targets.slice(0, limits.maxItems).map((target) => ({
    ...target,
    name: shortenText(target.name, { ...limits, maxLength: Math.max(limits.maxLength, minNameLength) }),
  }));
  const next = targets[retained.length];
  if (!next) return retained;
  const name = formatCut(targets.length - retained.length, 'targets');
  return [...retained, { ...next, kind: 'OMITTED', id: null, name }];
};

type Finding = FindingDetails & { message: string };

/** The subjects decide what a team may read, so no text may still describe a subject that is left out. */
const limitSubjects = (finding: Finding, maxItems: number): Finding => {
  const { subjects = [] } = finding;
  if (subjects.length <= maxItems) return finding;
  const retained = subjects.slice(0, maxItems);
  const omitted = new Set(subjects.slice(maxItems).flatMap(({ id, name }) => [id, name]));
  for (const { id, name } of retained) for (const key of [id, name]) omitted.delete(key);
  const mask = (text: string): string =>
    text.replace(namePattern, (name) => (omitted.has(name) ? '[shortened]' : name));
  const details = maskFindingDetails({ ...finding, subjects: retained }, mask);
  const cut = formatCut(subjects.length - retained.length, 'subjects');
  const title = details.title === undefined ? undefined : `${details.title} ${cut}`;
  const { hint } = finding as Partial<FailureInfo>;
  return {
    ...finding,
    ...details,
    ...(title !== undefined && { title }),
    ...(hint && { hint: mask(hint) === hint ? hint : cut }),
    message: [title ?? cut, ...(details.subjects ?? []).map(formatSubject)].join('; '),
  };
};

/** Shortens a failure, a guard or a warning. A step that is too long keeps only its text, because a part cannot be run. */
export const shortenFinding = <Value extends Finding>(finding: Value, limits: Limits): Value => {
  const shorten = (text: string): string => shortenText(text, limits);
  const { missingAccess: _, ...limited } = limitSubjects(finding, limits.maxItems) as Value &
    Partial<FailureInfo>;
  const details = maskFindingDetails(limited, shorten);
  const steps = (details.nextSteps ?? []).map((step) =>
    JSON.stringify(step.mutation).length > 4 * limits.maxLength ? { ...step, mutation: null } : step,
  );
  const omitted = steps.length - limits.maxItems;
  const cut = omitted > 0 ? [{ text: formatCut(omitted, 'steps'), command: null, mutation: null }] : [];
  return {
    ...limited,
    ...details,
    message: shorten(limited.message),
    ...(limited.hint && { hint: shorten(limited.hint) }),
    ...(details.nextSteps && { nextSteps: [...steps.slice(0, limits.maxItems), ...cut] }),
  } as unknown as Value;
};
