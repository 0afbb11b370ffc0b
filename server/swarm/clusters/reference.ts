// Resolves the way a caller names a cluster: by id, by name, or not at all if there is only one.
import { redactText } from '../../../shared/redact.ts';
import { suggestName } from '../../../shared/similar-names.ts';
import { Failure, invalidInput } from '../../platform/failure.ts';
import { remedies } from '../../platform/remedies.ts';
import type { Cluster } from './cluster.ts';

const maxListed = 10;
const formatClusters = (clusters: readonly Cluster[]): string =>
  clusters
    .slice(0, maxListed)
    .map(({ id, name }) => `${name} (${id})`)
    .join('; ');

/**
 * An id comes first, so that renaming a cluster cannot make it take the place of another.
 * @throws Failure AMBIGUOUS_REFERENCE if several names differ from the reference only in case.
 */
export const findClusterByReference = (visible: readonly Cluster[], reference: string): Cluster | null => {
  const exact = visible.find(({ id }) => id === reference) ?? visible.find(({ name }) => name === reference);
  if (exact) return exact;
  const similar = visible.filter(({ name }) => name.toLowerCase() === reference.trim().toLowerCase());
  if (similar.length > 1)
    throw new Failure(
      'AMBIGUOUS_REFERENCE',
      `${reference} fits ${similar.length} clusters: ${formatClusters(similar)}`,
      'use the exact name or the id',
    );
  return similar[0] ?? null;
};

export const clusterNotFoundError = (visible: readonly Cluster[], reference: string): Failure => {
  const suggestion = suggestName(
    reference,
    visible.map(({ name }) => name),
  );
  return new Failure(
    'NOT_FOUND',
    `no cluster ${redactText(reference.slice(0, 255))}`,
    suggestion === null ? remedies.listClusters : `did you mean ${suggestion}?`,
  );
};

/** @throws Failure BAD_USER_INPUT unless exactly one of the clusters is not dissolved. */
export const requireOnlyCluster = (visible: readonly Cluster[]): Cluster => {
  const active = visible.filter(({ dissolvedAt }) => dissolvedAt === null);
  const [only, other] = active;
  if (only && !other) return only;
  throw invalidInput(
    'cluster',
    only
      ? `cluster is required, because there are ${active.length}: ${formatClusters(active)}`
      : 'cluster is required, and you can see none',
    only ? 'set cluster to a name or id' : 'create or adopt a cluster first',
  );
};

/** Returns the name that a command needs to select this cluster, or null if `skep` would select it anyway. */
export const findNameForCommands = (visible: readonly Cluster[], id: string | null): string | null =>
  visible.some((other) => other.id !== id && other.dissolvedAt === null)
    ? (visible.find((cluster) => cluster.id === id)?.name ?? null)
    : null;
