// Reports the nodes that Docker adds when it repeats the certificate request of a join. Skep does not remove them:
// they have no hostname or address, so nothing tells them from another machine that is still joining.
import type { Run } from '../../../operations/action.ts';
import { waitFor } from '../../../operations/wait.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { nodeSubject, withMessage } from '../../../platform/finding.ts';
import { mutationStep, type NextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { isUnfinishedJoin } from '../../clusters/cluster.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import type { MembershipDeps } from '../deps.ts';

/** Longer than a node without a hostname is hidden (clusters/changes/unnamed-nodes.ts). */
const publishTimeoutMs = 10_000;

export const listUnfinishedJoins = (nodes: Iterable<NodeObservation>): string[] =>
  [...nodes].filter(isUnfinishedJoin).map(({ id }) => id);

export const removeUnfinishedJoins = (cluster: string, nodes: readonly string[]): NextStep =>
  mutationStep(
    `Unless a machine is still joining, remove ${nodes.length === 1 ? 'it' : 'them'}`,
    skep.removeNodes(nodes),
    cluster,
  );

/**
 * Waits until each new node either has connected or is published, so that the warning's step finds it.
 * @param earlier the nodes that were unfinished before the operation.
 */
export const warnAboutUnfinishedJoins = async (
  { read, clusters, hosts }: Pick<MembershipDeps, 'read' | 'clusters' | 'hosts'>,
  run: Run,
  clusterId: string,
  earlier: readonly string[],
): Promise<void> => {
  let ids: string[] | undefined;
  await waitFor(
    run,
    async () => {
      const state = await read.fresh(clusterId).catch(ignoreFailure);
      const isNew = (id: string): boolean => ids?.includes(id) ?? !earlier.includes(id);
      if (state) ids = listUnfinishedJoins(state.nodes).filter((id) => isNew(id) && !hosts.findByMember(id));
      return (ids ?? []).every((id) => clusters.findByNode(id) !== null) || null;
    },
    { timeoutMs: publishTimeoutMs, intervalMs: 250 },
  );
  if (!ids?.length) return;
  const title = `Docker added ${ids.length === 1 ? 'a node that has' : `${ids.length} nodes that have`} never connected`;
  run.warn(
    withMessage(
      {
        code: 'UNFINISHED_JOIN',
        target: null,
        title,
        subjects: ids.map((id) => nodeSubject({ id, hostname: id })),
        nextSteps: [removeUnfinishedJoins(clusterId, ids)],
      },
      `${title}, which happens if the managers are slow to answer a join`,
    ),
  );
};
