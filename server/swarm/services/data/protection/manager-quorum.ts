// Refuses the drain of a manager that the quorum needs, because a script that drains a node usually reboots it next.

import { formatNames } from '../../../../../shared/format-names.ts';
import type { Guard } from '../../../../operations/operation.ts';
import { nodeSubject, withMessage } from '../../../../platform/finding.ts';
import { viewStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { isFormerManager } from '../../../clusters/cluster.ts';
import { computeQuorum, isRaftMember, isReachable } from '../../../clusters/health/quorum.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { suggestMaintenance } from '../../../nodes/impact/remedies.ts';
import { toNodeReference } from '../../../nodes/node-reference.ts';
import type { RespondingDeps } from '../../../nodes/responding-nodes.ts';
import { createResponseCheck } from '../../../nodes/responding-nodes.ts';

/** With fewer managers, every reboot interrupts the quorum, and no wait can change that. */
const minManagers = 3;

/** @param leavingIds the nodes that other operations take out of service. */
export const checkManagerQuorum = async (
  deps: RespondingDeps,
  cluster: Cluster,
  drainedIds: readonly string[],
  leavingIds: ReadonlySet<string>,
): Promise<Guard[]> => {
  const managers = [...cluster.nodes.values()].filter(
    (node) => isRaftMember(node) && !isFormerManager(cluster, node),
  );
  const drained = managers.filter(({ id }) => drainedIds.includes(id));
  if (managers.length < minManagers || drained.length === 0) return [];
  const isResponding = createResponseCheck(deps);
  const isAvailable = await Promise.all(
    managers.map((node) => isReachable(node) && !leavingIds.has(node.id) && isResponding(node)),
  );
  const missing = managers.filter((_, index) => !isAvailable[index]);
  const { needed } = computeQuorum(managers.length, managers.length);
  const countOthers = (node: NodeObservation): number =>
    managers.filter((other) => other !== node && !missing.includes(other)).length;
  const indispensable = drained.find((node) => countOthers(node) < needed);
  if (!indispensable) return [];
  const absent = missing.filter((node) => node !== indispensable);
  const names = formatNames(absent.map(({ hostname }) => hostname).sort(), 3);
  return [
    withMessage({
      guard: 'PROTECTED_SERVICE',
      isTransient: true,
      title: `the managers would lose their quorum if ${indispensable.hostname} were restarted now`,
      subjects: absent.map((node) =>
        nodeSubject(
          node,
          leavingIds.has(node.id) ? 'is being taken out of service' : 'is a manager that does not respond',
        ),
      ),
      nextSteps: [
        viewStep(
          `Wait until ${names} ${absent.length === 1 ? 'is' : 'are'} back. See the state of each manager`,
          skep.listNodes(),
        ),
        suggestMaintenance(
          drained.map((node) => ({ id: node.id, reference: toNodeReference(node, cluster.nodes) })),
          'Use a maintenance, which waits for the quorum before each manager',
        ),
      ],
    }),
  ];
};
