// Rewrites a step that removes a node, if the cluster's protection would refuse it because of the node's data.
import { formatNames } from '../../../../shared/format-names.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import { type NextStep, nextStep, withCalls } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { type Cluster, protectsData } from '../../../swarm/clusters/cluster.ts';
import { describeStoredData, putsDataAtRisk } from '../../../swarm/drain/removal-warnings.ts';
import type { DetectedProblem } from './problem.ts';

type Deps = Parameters<typeof putsDataAtRisk>[0] & { cluster: Cluster };

/** Returns null if the step is not refused. A lost host is replaced instead, which protection never blocks. */
export const reviseRefusedRemoval = (
  deps: Deps,
  { kind }: DetectedProblem,
  step: NextStep,
  nodeId: string,
): NextStep | null => {
  const { cluster, dataTracker, hosts } = deps;
  const node = cluster.nodes.get(nodeId);
  const [removal, ...later] = step.calls ?? [];
  if (!node || !removal || !protectsData(cluster) || !putsDataAtRisk(deps, cluster, node)) return null;
  const data = formatNames(describeStoredData(dataTracker, nodeId), 3);
  const host = hosts.findByMember(nodeId);
  if (kind === 'NODE_DOWN' && host && host.status !== 'CONNECTED')
    return nextStep(
      `If ${host.name} does not come back, add a new host to replace it. Protection refuses a decommission, because ${host.name} has data: ${data}`,
      skep.replaceHost(toHostReference(host, hosts.list()), 'NEW_HOST', {
        hostId: host.id,
        replacementId: '',
        ...(node.role === 'MANAGER' && { role: node.role }),
      }),
      // The console offers the replacement beside this form, which shows the refusal and takes an override.
      step.view,
    );
  const text = `${step.text} (this needs an override, because data stays on ${node.hostname}: ${data})`;
  const command = `${removal.command} --override protected-data --reason REASON`;
  return withCalls({ ...step, text, mutation: null }, [{ ...removal, command }, ...later]);
};
