// Two reads of the objects of a kind, compared: what is told, and what of it people set.

import { redactedValue } from '../../../shared/redact.ts';
import { diffValues } from '../../platform/changes.ts';
import type { Change } from '../../platform/events/event.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { isUserSettableField } from '../services/swarm-service.ts';
import type { ObjectKind, Told } from './object.ts';

export type ObjectDifference =
  | { type: 'ADDED'; before: null; after: Told; changes: Change[] }
  | { type: 'UPDATED'; before: Told; after: Told; changes: Change[] }
  | { type: 'REMOVED'; before: Told; after: Told; changes: Change[] };

/** Moves with each write, and says nothing of its own. */
const saysNothing: ReadonlySet<string> = new Set(['version', 'updatedAt', 'clusterId', 'privileged']);

/** `labels.zone` is of `labels`. */
export const partOf = ({ path }: Change): string => path.split('.')[0] ?? path;

/** What a person sets, never what the managers say of it. The driver and subnets of a network are given by them later. */
export const isSetByPeople = (kind: ObjectKind, change: Change): boolean =>
  kind === 'SERVICE'
    ? isUserSettableField(partOf(change))
    : kind !== 'NETWORK' || !['driver', 'subnets', 'scope'].includes(partOf(change));

/** By the field of a digest: the path of its change, and the parts whose own change already accounts for it. */
const digests = new Map([
  ['envDigest', { path: 'env', impliedBy: ['env'] }],
  ['driverOptionsDigest', { path: 'driverOptions', impliedBy: ['mounts', 'networks'] }],
]);

const digestKey = (digest: unknown): string => String(digest ?? '').split(':')[0] ?? '';

/** Of an environment and of driver options it is told that values changed, and not to what. */
const withoutDigests = (changes: Change[]): Change[] =>
  changes.flatMap((change) => {
    const digest = digests.get(change.path);
    if (!digest) return [change];
    const isOther = digestKey(change.old) === digestKey(change.new);
    return isOther && !changes.some(({ path }) => digest.impliedBy.includes(path))
      ? [{ path: digest.path, old: redactedValue, new: redactedValue }]
      : [];
  });

const differing = (before: Told | null, after: Told): Change[] =>
  withoutDigests(diffValues(before, after).filter((change) => !saysNothing.has(partOf(change))));

/**
 * A read through a manager that lags takes nothing back: the higher version stands.
 * @param gone ids of those that were removed; null: all that are not in `seen`.
 */
export const compareObjects = async (
  before: ReadonlyMap<string, Told>,
  seen: readonly Told[],
  gone: readonly string[] | null,
): Promise<{ objects: Map<string, Told>; differences: ObjectDifference[] }> => {
  const objects = new Map(before);
  const differences: ObjectDifference[] = [];
  await mapInSlices(seen, (now) => {
    const old = before.get(now.id) ?? null;
    const after = old !== null && old.version > now.version ? old : now;
    objects.set(after.id, after);
    if (old === after) return;
    const changes = differing(old, after);
    if (old === null) differences.push({ type: 'ADDED', before: null, after, changes });
    else if (changes.length > 0) differences.push({ type: 'UPDATED', before: old, after, changes });
  });
  const present = new Set(seen.map(({ id }) => id));
  for (const id of gone ?? [...before.keys()].filter((one) => !present.has(one))) {
    const old = before.get(id);
    objects.delete(id);
    if (old) differences.push({ type: 'REMOVED', before: old, after: old, changes: [] });
  }
  return { objects, differences };
};
