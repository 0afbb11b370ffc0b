// Stores the approvals of all stacks, one row each and cached in memory.
import type { Approval as Row } from '../../../prisma/generated/client.ts';
import type { Actor } from '../../audit/actor.ts';
import type { Platform } from '../../platform/platform.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import type { Clusters } from '../clusters/registry.ts';
import { type Approval, type ApprovalKind, mayUseApproval } from './approval.ts';

export type ApprovalStore = {
  /** Lists the approvals of a stack or of the whole cluster, oldest first. */
  list(clusterId: string, stack?: string): Approval[];
  /** Lists the approvals of a stack that count for this actor. It does not check that the actor may deploy the stack. */
  listUsable(actor: Actor, clusterId: string, stack: string): Approval[];
  /** Removes and adds approvals in one transaction. */
  replace(removedIds: readonly string[], added: readonly Approval[]): Promise<void>;
  /** @returns a function that removes the listener. */
  onChange(listener: () => void): () => void;
};

const fromRow = ({ granteesJson, kind, ...fields }: Row): Approval => ({
  ...fields,
  kind: kind as ApprovalKind,
  grantees: granteesJson === null ? null : JSON.parse(granteesJson),
});

const toRow = ({ grantees, ...fields }: Approval): Row => ({
  ...fields,
  granteesJson: grantees && JSON.stringify(grantees),
});

export const createApprovalStore = async ({
  db,
  clusters,
  log,
}: Pick<Platform, 'db' | 'log'> & {
  clusters: Pick<Clusters, 'find' | 'onForgotten'>;
}): Promise<ApprovalStore> => {
  let approvals = (await db.read.approval.findMany({ orderBy: { id: 'asc' } })).map(fromRow);
  const listeners = new Set<() => void>();

  const list: ApprovalStore['list'] = (clusterId, stack) =>
    approvals.filter((item) => item.clusterId === clusterId && item.stack === (stack ?? item.stack));

  const replace: ApprovalStore['replace'] = async (removedIds, added) => {
    await db.write(async (tx) => {
      await mapInSlices(removedIds, (id) => tx.approval.deleteMany({ where: { id } }));
      await mapInSlices(added, (approval) => tx.approval.create({ data: toRow(approval) }));
    });
    const removed = new Set(removedIds);
    approvals = [...approvals.filter(({ id }) => !removed.has(id)), ...added];
    for (const listener of listeners) listener();
  };

  const forget = (clusterId: string): void => {
    const ids = list(clusterId).map(({ id }) => id);
    if (ids.length > 0)
      replace(ids, []).catch((err) => log.error({ err, clusterId }, 'approvals were not removed'));
  };
  for (const id of new Set(approvals.map(({ clusterId }) => clusterId))) if (!clusters.find(id)) forget(id);
  clusters.onForgotten(forget);

  return {
    list,
    listUsable: (actor, clusterId, stack) =>
      list(clusterId, stack).filter((item) => mayUseApproval(actor, item)),
    replace,
    onChange: (listener) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
};
