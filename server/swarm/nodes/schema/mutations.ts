// Mutations of nodes: roles, availability, labels.
import { operationMutation } from '../../../operations/schema/operation-mutation.ts';
import { setNodeAvailabilityMutation } from '../availability.ts';
import { demoteNodesMutation } from '../demote.ts';
import { updateNodeLabelsMutation } from '../labels.ts';
import { promoteNodesMutation } from '../promote.ts';
import { AvailabilityEnum } from './enums.ts';
import { conditionalNodesFields, LabelInput } from './inputs.ts';

operationMutation(promoteNodesMutation, {
  description:
    'Promotes workers to managers, one at a time. Waits until each is reachable in the raft group and its own engine confirms it. After a demotion, waits until 15 seconds have passed. Safety checks: PORT_BLOCKED (a firewall blocks 2377/tcp of the node), MANAGER_ADDRESS_TAKEN, JOIN_ADDRESS_GONE (only engines before 25.0.6 and 26.1.4). Warnings: MANAGERS_MISSING (another manager is unreachable), NOT_PROBED (no agent could test the port). Codes: NODE_NOT_READY, NO_LEADER; PROMOTION_STUCK if the engine cannot enter the raft group.',
  fields: conditionalNodesFields,
});
operationMutation(demoteNodesMutation, {
  description:
    'Demotes managers to workers, one at a time: unreachable ones first, the leader last. Repeats the safety checks before each. Waits until each has left the raft group and its own engine confirms it, and until a reachable one has a worker’s certificate, usually within 30 seconds. Safety checks: NO_FAULT_TOLERANCE, UNREACHABLE_MANAGER. Codes: LAST_MANAGER, WOULD_LOSE_QUORUM, NO_LEADER, NO_OTHER_AGENT; DEMOTION_PUT_OFF if the managers do not demote it in time.',
  fields: conditionalNodesFields,
});
operationMutation(setNodeAvailabilityMutation, {
  description:
    'Sets the availability of nodes: ACTIVE, PAUSE or DRAIN. Does not wait for tasks to move; drainNodes does. Safety checks: LOCAL_DATA for a node that replaceHost holds back; LAST_ACTIVE_NODE; for DRAIN also CONCURRENT_DRAIN and HOSTS_SKEP. Warns if you activate a node that does not respond, or that someone else wants drained or paused (ENDS_OTHER_REQUEST). An activation waits while an old task on the node writes to the data of a waiting one, unless the node is Down. Codes: TASKS_RUNNING if that task outlasts its grace period.',
  fields: (t) => ({
    ...conditionalNodesFields(t),
    availability: t.field({ type: AvailabilityEnum, required: true }),
    withdraw: t.boolean({
      description:
        'With ACTIVE: ends only your own drain or pause. The node becomes active if `availabilityRequests` has no other. Otherwise it takes the strictest remaining one, with the warning OTHER_REQUESTS_REMAIN. Default false.',
    }),
  }),
});
operationMutation(updateNodeLabelsMutation, {
  description:
    'Sets and removes node labels. Other labels stay, unless you set `replace`. Warnings: LABEL_NOT_SET (a label to remove does not exist); LOCAL_DATA, UNPLACEABLE and PREVIEW_INCOMPLETE as for a drain; TASKS_MOVE (the node no longer meets a service’s constraint `node.labels.key == value` or `!=`, so this many tasks move); WORKLOAD_UNKNOWN (Skep could not check that).',
  fields: (t) => ({
    ...conditionalNodesFields(t),
    set: t.field({ type: [LabelInput], description: 'If a key appears twice, the last one counts.' }),
    remove: t.stringList({ description: 'Keys of the labels to remove.' }),
    replace: t.boolean({
      description:
        'Also removes every label that is not in `set`, which may then be empty. The labels of pins, `skep.pin.*`, stay. Not with `remove`. A dry run names the removed labels in the warning LABELS_REMOVED. Default false.',
    }),
    prefix: t.string({
      description:
        'Limits `replace` to the keys that start with this. Every key in `set` must start with it.',
    }),
  }),
});
