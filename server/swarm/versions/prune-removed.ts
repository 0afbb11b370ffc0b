// Deletes the versions of stacks and services that no longer exist.
import type { Platform } from '../../platform/platform.ts';
import { deleteUnusedFiles } from './files.ts';
import type { VersionSubject } from './version.ts';

/** For each cluster. Pipelines that deploy one stack per branch would otherwise fill the database. */
const maxRemovedSubjects = 100;
const retentionMs = 30 * 86_400_000;

/**
 * Skep does not know when docker removed something, so only the count limits those versions.
 * @param exists whether the cluster has this stack or service.
 */
export const pruneRemovedSubjects = async (
  { db, clock }: Pick<Platform, 'db' | 'clock'>,
  clusterId: string,
  exists: (kind: string, name: string) => boolean,
): Promise<void> => {
  const groups = await db.read.version.groupBy({
    by: ['kind', 'name'],
    where: { clusterId },
    _max: { number: true, createdAt: true },
  });
  const createdBefore = new Date(clock.now().getTime() - retentionMs);
  const oldRemovals = await db.read.version.findMany({
    where: { clusterId, cause: 'REMOVE', createdAt: { lt: createdBefore } },
    select: { kind: true, name: true, number: true },
  });
  const expired = groups
    .filter(({ kind, name }) => !exists(kind, name))
    .map(({ kind, name, _max }) => ({ kind, name, number: _max.number ?? 0, at: Number(_max.createdAt) }))
    .sort((a, b) => b.at - a.at)
    .filter(
      ({ kind, name, number }, index) =>
        index >= maxRemovedSubjects ||
        oldRemovals.some((row) => row.kind === kind && row.name === name && row.number === number),
    );
  // A version that was added meanwhile has a higher number, and stays.
  for (const { kind, name, number } of expired)
    await db.write(async (tx) => {
      await tx.version.deleteMany({ where: { clusterId, kind, name, number: { lte: number } } });
      await deleteUnusedFiles(tx, { clusterId, kind: kind as VersionSubject['kind'], name });
    });
};
