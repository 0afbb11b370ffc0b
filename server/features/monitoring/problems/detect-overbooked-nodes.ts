// Detects the nodes whose next change can stop tasks. The hold of a pin and the election of a leader cannot be put off.
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import {
  describeOverbooking,
  listOverbookedNodes,
  suggestFreeing,
} from '../../../swarm/services/data/pins/overbooked-nodes.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { DetectedProblem } from './problem.ts';

export const detectOverbookedNodes = (cluster: Cluster, state: SwarmState): DetectedProblem[] =>
  listOverbookedNodes(state, cluster).map((overbooked) => {
    const { id, hostname } = overbooked.node;
    return {
      kind: 'NODE_OVERBOOKED',
      severity: overbooked.services.length > 0 ? 'WARNING' : 'NOTE',
      clusterId: cluster.id,
      subject: { kind: 'NODE', id, name: hostname },
      what: `${hostname} is overbooked by finished jobs`,
      since: null,
      graceMs: 0,
      cause: describeOverbooking(overbooked),
      next: suggestFreeing(overbooked),
    };
  });
