// Finds which commit a followed stack runs, and who has changed its services since. Drift is only reported.
import type { Actor } from '../../../../audit/actor.ts';
import type { Database } from '../../../../platform/database/database.ts';
import { ignoreFailure } from '../../../../platform/failure.ts';
import type { VersionStore } from '../../../../swarm/versions/store.ts';
import type { DeployedCommit, Version } from '../../../../swarm/versions/version.ts';
import { findDrift, readStackHistory, truncateHistory } from '../../stacks/history.ts';
import { readStackState } from '../../stacks/stack-state.ts';
import type { GitSource } from './source.ts';

export type ServiceDrift = { service: string; changedBy: Actor | null; changedAt: Date | null };

type Deps = Parameters<typeof readStackState>[0] & { db: Database; versions: VersionStore };

/** A release that crashed after its deployment is a failed version, but is still what the stack runs. */
export const findRunningCommit = async (
  { versions, db }: Pick<Deps, 'versions' | 'db'>,
  { clusterId, stack, status }: GitSource,
): Promise<DeployedCommit | null> => {
  if (!versions.isEnabled) return status.isOverridden ? null : (status.synced?.commit ?? null);
  const { synced } = status;
  const wasDeployed = async ({ outcome, operationId: id, commit }: Version): Promise<boolean> => {
    if (outcome !== 'FAILED') return outcome === 'SUCCEEDED' || outcome === 'UNVERIFIED';
    const operation = await db.read.operation.findFirst({ where: { id }, select: { state: true } });
    // Operations expire before versions do.
    return operation ? operation.state === 'SUCCEEDED' : synced !== null && commit?.id === synced.commit.id;
  };
  for (const version of await versions.list({ clusterId, kind: 'STACK', name: stack }))
    if (version.cause !== 'OBSERVED' && (await wasDeployed(version))) return version.commit;
  return null;
};

/** Returns null if there is nothing to compare with, or if the cluster cannot be read. */
export const readDrift = async (deps: Deps, source: GitSource): Promise<ServiceDrift[] | null> => {
  const { id, clusterId, stack, status } = source;
  if (status.attempt?.isOpen) return null;
  const history = await readStackHistory(deps.versions, clusterId, stack);
  const synced = history.versions.find(({ actor }) => actor.id === id);
  const current = synced && (await readStackState(deps, clusterId, stack).catch(ignoreFailure));
  if (!synced || !current) return null;
  const { differing, newest } = await findDrift(truncateHistory(history, synced), current);
  if (!newest) return null;
  const findAuthor = async (service: string): Promise<ServiceDrift> => {
    const ids = [...current.services, ...newest.services].flatMap(
      (item) => (item.name === service && item.id) || [],
    );
    const record = await deps.db.read.auditRecord.findFirst({
      where: {
        targets: { some: { targetId: { in: ids } } },
        actorId: { not: id },
        at: { gte: synced.createdAt.toISOString() },
        OR: [
          { phase: 'OBSERVED' },
          { phase: 'OUTCOME', outcome: { not: 'REFUSED' }, changesJson: { not: '[]' } },
        ],
      },
      orderBy: { seq: 'desc' },
    });
    return {
      service,
      changedBy: record && {
        kind: record.actorKind as Actor['kind'],
        id: record.actorId,
        name: record.actorName,
      },
      changedAt: record && new Date(record.at),
    };
  };
  return Promise.all(differing.toSorted().map(findAuthor));
};
