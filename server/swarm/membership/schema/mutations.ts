// Mutations of membership: join, leave, remove, unlock, recover, dissolve.

import { builder } from '../../../graphql/builder.ts';
import { operationMutation } from '../../../operations/schema/operation-mutation.ts';
import { NodeRoleEnum } from '../../clusters/schema/enums.ts';
import { AvailabilityEnum } from '../../nodes/schema/enums.ts';
import { LabelInput, nodesFields } from '../../nodes/schema/inputs.ts';
import { dissolveClusterMutation } from '../dissolve.ts';
import { joinHostsMutation } from '../join/join.ts';
import { leaveSwarmMutation } from '../leave/leave.ts';
import { recoverClusterMutation } from '../recover.ts';
import { removeNodesMutation } from '../remove.ts';
import { unlockHostsMutation } from '../unlock.ts';

const JoinHostInput = builder.inputType('JoinHostInput', {
  description: 'A host to join, with its addresses.',
  fields: (t) => ({
    host: t.id({ required: true }),
    advertiseAddr: t.string({
      description: 'IP address or interface, with or without a port. Default: the engine chooses.',
    }),
    listenAddr: t.string({ description: 'Default 0.0.0.0:2377.' }),
    dataPathAddr: t.string(),
    labels: t.field({
      type: [LabelInput],
      description:
        'Node labels, set before the first task can start there. Changing those of a member requires the permission node:label.',
    }),
  }),
});

operationMutation(joinHostsMutation, {
  description:
    'Joins hosts to a swarm (`docker swarm join`). You need no join token. Workers join in parallel, managers one at a time. First, the agents check ports 2377 and 7946 between each host and the managers, as preflight does. A closed or filtered port fails the safety check PORT_BLOCKED; other findings are warnings. A member gets the labels and is promoted as requested, with the permissions and checks of updateNodeLabels and promoteNodes; an identical repeat needs neither and is `unchanged`. Safety checks: ADDRESS_NOT_LOCAL, ADDRESS_FAMILY, CLOCK_DIFFERENCE, MANAGER_ADDRESS_TAKEN; LOCAL_DATA for a host that replaceHost holds back. Warnings: ALREADY_MEMBER; MEMBER_DIFFERS (a member keeps its manager role, other labels, availability and addresses); PREVIOUS_NODE (the host’s earlier node had labels or an availability that the new one will not get); MANAGERS_MISSING (a manager joins while another is unreachable); NOT_PROBED (an agent could not check ports); UNFINISHED_JOIN (Docker added nodes that have never connected). Codes: IN_OTHER_SWARM, JOIN_PENDING, HOST_OFFLINE, NODE_NOT_READY (a member is Down), MANAGER_ADDRESS_CHANGED, TASKS_RUNNING (tasks of the host’s former node still run).',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    hosts: t.field({ type: [JoinHostInput], required: true }),
    role: t.field({
      type: NodeRoleEnum,
      description:
        'Default WORKER. MANAGER also requires the permission node:promote, unless all hosts are already managers.',
    }),
    availability: t.field({ type: AvailabilityEnum, description: 'Default ACTIVE.' }),
    restore: t.boolean({
      description:
        'Give each new node the labels and availability of its host’s last node in this cluster, also if that was removed; the warning NOTHING_TO_RESTORE says if there are none. Values in this input win. Default false.',
    }),
  }),
});
operationMutation(dissolveClusterMutation, {
  description:
    'Dissolves a cluster: every host with a connected agent leaves the swarm, workers first, then the managers by force. Does not need quorum. At the end the cluster is DISSOLVED. Members without an agent are named in warnings; if one is not Down, that fails the safety check MEMBERS_LEFT_BEHIND. Codes: NOT_CONFIRMED.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    confirm: t.string({ required: true, description: 'The cluster’s name, to confirm.' }),
  }),
});
operationMutation(recoverClusterMutation, {
  description:
    'Recovers a cluster that has lost quorum (`docker swarm init --force-new-cluster`). The host becomes the only manager and keeps the cluster’s id, tokens and labels. The other managers stay listed but no longer work; `quorum.advice` gives the next step for each. Safety check: MAJORITY_RECOVERABLE. Codes: HAS_QUORUM, NO_LEADER (an election may be running), AUTOLOCK_ON, NOT_CONFIRMED, NOT_MANAGER, HOST_OFFLINE.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    host: t.id({ required: true, description: 'The manager whose state the cluster keeps.' }),
    confirm: t.string({ required: true, description: 'The cluster’s name, to confirm.' }),
    advertiseAddr: t.string({ description: 'Default: the manager’s current address.' }),
    listenAddr: t.string({ description: 'Default: all addresses, with the current port.' }),
    dataPathAddr: t.string({ description: 'Default: `advertiseAddr`.' }),
  }),
});
operationMutation(leaveSwarmMutation, {
  description:
    'Makes hosts leave their swarm (`docker swarm leave`). Managers are demoted first. Waits until the host is in no swarm, its tasks have stopped and its node is Down (about 15 seconds). Tasks that the engine leaves running are stopped with their grace period, also on a host that has left already. If the agent is too old for that, or a task shares its data with a newer one, the code is TASKS_RUNNING. If another host reports the same node, only the engine leaves, and the node stays as it is. Safety checks: as for demoteNodes and setNodeAvailability. Use `force` if the cluster cannot help: it does not list the host, has no quorum, is split or dissolved, or the host was a manager before recoverCluster. `force` also requires the permission cluster:force. Codes with `force`: FORCE_NEEDLESS; LAST_MANAGER for the last host that has the cluster’s state.',
  fields: (t) => ({
    hosts: t.idList({ required: true, description: 'All must be in the same cluster.' }),
    force: t.boolean({ description: 'Leave without the cluster’s help. Default false.' }),
    temporary: t.boolean({
      description:
        'The hosts will join again, as after a change of address. Their data and pins stay, and the services that only they can run wait for them, which a protected cluster then allows. Safety checks: LOCAL_DATA for a service that would start elsewhere without its data; HOSTS_SKEP. Default false.',
    }),
  }),
});
operationMutation(unlockHostsMutation, {
  description:
    'Unlocks managers that wait for their unlock key (`docker swarm unlock`). Without `unlockKey`, Skep reads the key from an unlocked manager and records that. It sends that key only to hosts that the cluster lists as managers. Waits until the host is back as the same node. Warning: NOT_LOCKED. Codes: UNLOCK_KEY_NEEDED (no manager is unlocked, or the host is not a listed manager), UNLOCK_KEY_INVALID (wrong key), HOST_OFFLINE, NOT_IN_SWARM.',
  fields: (t) => ({
    hosts: t.idList({ required: true, description: 'All must be in the same cluster.' }),
    unlockKey: t.string({
      description:
        'Needed if no manager is unlocked, or the host is not a listed manager. Skep does not store this value.',
    }),
  }),
});
operationMutation(removeNodesMutation, {
  description:
    'Removes nodes from the list (`docker node rm`). Takes full ids or exact hostnames, no prefixes. After a leave, waits until the node is Down. Codes: NODE_IS_MANAGER; NODE_NOT_DOWN unless `force` is set.',
  fields: (t) => ({
    ...nodesFields(t),
    force: t.boolean({
      description:
        'Also remove nodes that are not Down. If the host has an agent, it leaves the swarm first. Default false.',
    }),
  }),
});
