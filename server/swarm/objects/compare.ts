// Compares two reads of one kind of object, to find the differences that become events and those that a user
// caused.

import { redactedValue } from '../../../shared/redact.ts';
import { diffValues } from '../../platform/changes.ts';
import type { Change } from '../../platform/events/event.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { isUserSettableField } from '../services/swarm-service.ts';
import type { ObjectKind, ObjectSnapshot } from './object.ts';

export type ObjectDifference =
  | { type: 'ADDED'; before: null; after: ObjectSnapshot; changes: Change[] }
  | { type: 'UPDATED'; before: ObjectSnapshot; after: ObjectSnapshot; changes: Change[] }
  | { type: 'REMOVED'; before: ObjectSnapshot; after: ObjectSnapshot; changes: Change[] };

/** Fields that can change without a meaningful change of the object. */
const ignoredFields: ReadonlySet<string> = new Set([
  'version',
  'updatedAt',
  'clusterId',
  'privileged',
  'healthCheck',
]);

/** Returns `labels` for the path `labels.zone`. */
export const getTopLevelField = ({ path }: Change): string => path.split('.')[0] ?? path;

/**
 * Whether users set this field, as opposed to the managers. The managers assign a network's driver and
 * subnets later.
 */
export const isUserChange = (kind: ObjectKind, change: Change): boolean =>
  kind === 'SERVICE'
    ? isUserSettableField(getTopLevelField(change))
    : kind !== 'NETWORK' || !['driver', 'subnets', 'scope'].includes(getTopLevelField(change));

/**
 * For each digest field: the path to report its change under, and the fields whose own change already
 * accounts for it.
 */
const digestFields = new Map([
  ['envDigest', { path: 'env', impliedBy: ['env'] }],
  ['driverOptionsDigest', { path: 'driverOptions', impliedBy: ['mounts', 'networks'] }],
]);

const getDigestKeyId = (digest: unknown): string => String(digest ?? '').split(':')[0] ?? '';

/** For environment variables and driver options, reports that values changed but not the values. */
const redactDigestChanges = (changes: Change[]): Change[] =>
  changes.flatMap((change) => {
    const digest = digestFields.get(change.path);
    if (!digest) return [change];
    const isSameKey = getDigestKeyId(change.old) === getDigestKeyId(change.new);
    return isSameKey && !changes.some(({ path }) => digest.impliedBy.includes(path))
      ? [{ path: digest.path, old: redactedValue, new: redactedValue }]
      : [];
  });

const diffObjects = (before: ObjectSnapshot | null, after: ObjectSnapshot): Change[] =>
  redactDigestChanges(
    diffValues(before, after).filter((change) => !ignoredFields.has(getTopLevelField(change))),
  );

/**
 * Keeps the higher version, so that a read through a lagging manager reverts nothing.
 * @param removedIds the removed objects, or null for all that are not in `observed`.
 * @param acceptsOlder lets the observed version win.
 */
export const compareObjects = async (
  before: ReadonlyMap<string, ObjectSnapshot>,
  observed: readonly ObjectSnapshot[],
  removedIds: readonly string[] | null,
  acceptsOlder = false,
): Promise<{ objects: Map<string, ObjectSnapshot>; differences: ObjectDifference[] }> => {
  const objects = new Map(before);
  const differences: ObjectDifference[] = [];
  await mapInSlices(observed, (current) => {
    const old = before.get(current.id) ?? null;
    const after = old !== null && !acceptsOlder && old.version > current.version ? old : current;
    objects.set(after.id, after);
    if (old === after) return;
    const changes = diffObjects(old, after);
    if (old === null) differences.push({ type: 'ADDED', before: null, after, changes });
    else if (changes.length > 0) differences.push({ type: 'UPDATED', before: old, after, changes });
  });
  const observedIds = new Set(observed.map(({ id }) => id));
  for (const id of removedIds ?? [...before.keys()].filter((knownId) => !observedIds.has(knownId))) {
    const old = before.get(id);
    objects.delete(id);
    if (old) differences.push({ type: 'REMOVED', before: old, after: old, changes: [] });
  }
  return { objects, differences };
};
