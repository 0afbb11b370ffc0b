// Mutations that move tasks off nodes: drain and decommission.
import { deadlineFields, operationMutation } from '../../../operations/schema/operation-mutation.ts';
import { conditionalNodesFields, nodesFields } from '../../nodes/schema/inputs.ts';
import { decommissionNodesMutation } from '../decommission.ts';
import { drainNodesMutation } from '../drain.ts';

operationMutation(drainNodesMutation, {
  description:
    'Drains nodes, one at a time, and waits until all their tasks have ended. At the deadline it fails with DRAIN_DEADLINE and names the remaining tasks; the node stays in drain. If you cancel, the current node gets its earlier availability back and the rest are skipped. A node that a maintenance has drained stays drained after it. Warnings: ALREADY_DRAINED, JOB_RUNNING, LOCAL_DATA, REPLACEMENTS_PENDING (names the services whose new tasks do not run yet). Safety checks: LAST_ACTIVE_NODE, CONCURRENT_DRAIN, HOSTS_SKEP. With `graceful` also the safety checks LOCAL_DATA and WORKLOAD_INCOMPLETE, the warning NOT_GRACEFUL, and the codes REPLACEMENT_FAILED, UPDATE_PAUSED and NOT_ALLOWED.',
  fields: (t) => ({
    ...conditionalNodesFields(t),
    ...deadlineFields(t),
    parallel: t.boolean({ description: 'Drain all nodes at once. Default false.' }),
    graceful: t.boolean({
      description:
        'Move the tasks of replicated services before the drain, by each service’s update policy. If replacements fail, the node and the services are restored. Services that you may not change (`service:write`) are drained as usual. Default false.',
    }),
  }),
});
operationMutation(decommissionNodesMutation, {
  description:
    'Removes nodes for good, one at a time, the leader last. A Ready node with an agent: drain, demote, leave, wait for Down, remove. A Ready node without an agent: drain, demote, forced remove; this requires `force`. A Down node: demote, remove. The node’s host is then marked as decommissioned until it joins again. Steps that do not apply are SKIPPED with a reason. If you cancel before the demotion, the node gets its availability back; later, finished steps stay. Takes full ids or exact hostnames, no prefixes. Safety checks: as for demoteNodes and drainNodes, and WORKLOAD_INCOMPLETE if a service is pinned to a node. It stops before a node leaves if its tasks are not replaced, unless you override WORKLOAD_INCOMPLETE. Codes: NODE_NOT_DOWN, DRAIN_DEADLINE, LAST_MANAGER, WOULD_LOSE_QUORUM. Also requires the permissions node:availability and host:leave, and node:demote for a manager.',
  fields: (t) => ({
    ...nodesFields(t),
    force: t.boolean({
      description: 'Also remove nodes that are not Down and have no agent. Default false.',
    }),
    forget: t.boolean({
      description:
        'Also forget the hosts, and refuse their agents from now on. Requires host:update. Warnings: AGENT_REMAINS, HOST_KEPT (it has joined again as another node). Default false.',
    }),
    moveData: t.boolean({
      description:
        'First pause the nodes, and move the volumes of their services to other nodes, each as a child `moveService`. `Operation.dataMoves` has the plan. It is refused with NOT_MOVABLE while data would stay that `leaveData` does not name. Finished moves stand after a failure or cancellation. Requires volume:move. Default false.',
    }),
    leaveData: t.stringList({
      description:
        'With `moveData`: the names of the services whose data stays on the nodes. They run on without it.',
    }),
    replaceConstraints: t.boolean({
      description:
        'With `moveData`: replace the constraints that tie the moved services to the nodes with pins, as `moveService` does. Default false.',
    }),
    deadlineSeconds: t.int({
      description: 'Limit for draining each node: 1 to 86,400. Default 600.',
    }),
    graceful: t.boolean({
      description: 'Move the tasks before each drain, as `drainNodes` does. Default false.',
    }),
  }),
});
