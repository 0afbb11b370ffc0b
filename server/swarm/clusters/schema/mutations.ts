// Mutations that create, adopt and update clusters, and those for their root CA and unlock key.

import { builder } from '../../../graphql/builder.ts';
import {
  operationMutation,
  type PayloadFields,
  payloadMutation,
} from '../../../operations/schema/operation-mutation.ts';
import { adoptClusterMutation, forgetClusterMutation, renameClusterMutation } from '../actions/adopt.ts';
import { initClusterMutation } from '../actions/init.ts';
import { rotateCAMutation } from '../actions/rotate-ca.ts';
import { revealUnlockKeyMutation, rotateUnlockKeyMutation } from '../actions/unlock-key.ts';
import { updateClusterMutation } from '../actions/update.ts';
import { ProtectionLevelEnum } from './enums.ts';

const protectDataDescription =
  'True selects the protection level DATA, unless the cluster has FULL. False selects NONE. Prefer `protection`.';
const protectionDescription =
  'With FULL, the warning PIN_ADDED lists the services that get a pin, and PIN_FAILED a pin that failed. With DATA or FULL, UNPINNED_DATA lists the services that stay without a pin.';

operationMutation(initClusterMutation, {
  description:
    'Creates a swarm (`docker swarm init`) with the host as its first manager. If the host is already a manager, and its cluster has the settings that the input names, the operation is `unchanged`. Safety check: ADDRESS_NOT_LOCAL. Codes: ALREADY_IN_SWARM, HOST_OFFLINE.',
  fields: (t) => ({
    host: t.id({ required: true }),
    name: t.string({ description: 'Name of the cluster. Default: derived from its id.' }),
    advertiseAddr: t.string({
      description: 'IP address or interface, with or without a port. Default: the host’s only address.',
    }),
    listenAddr: t.string({ description: 'Default 0.0.0.0:2377.' }),
    dataPathAddr: t.string({ description: 'Default: `advertiseAddr`.' }),
    dataPathPort: t.int({ description: 'UDP port for overlay traffic: 1024 to 49151. Default 4789.' }),
    autolock: t.boolean({
      description:
        'Managers need the unlock key after a restart. Default false. To get the key, use revealUnlockKey.',
    }),
    protection: t.field({ type: ProtectionLevelEnum, description: 'Default NONE.' }),
    protectData: t.boolean({ description: protectDataDescription }),
    defaultAddrPool: t.stringList({ description: 'Subnets for overlay networks, as CIDRs.' }),
    subnetSize: t.int({ description: 'Prefix length of each overlay network’s subnet.' }),
  }),
});
operationMutation(adoptClusterMutation, {
  description:
    'Allows Skep to change a cluster that it did not create, and pins the root CA. CLUSTER_CHANGED: the root CA is not the one you gave.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    name: t.string(),
    protection: t.field({ type: ProtectionLevelEnum, description: protectionDescription }),
    protectData: t.boolean({ description: protectDataDescription }),
    caDigest: t.string({ description: 'Expected SHA-256 of the root certificate, in hex.' }),
  }),
});
operationMutation(renameClusterMutation, {
  description: 'Renames a cluster in Skep. NAME_TAKEN.',
  fields: (t) => ({ cluster: t.id({ required: true }), name: t.string({ required: true }) }),
});
operationMutation(forgetClusterMutation, {
  description:
    'Removes a cluster from Skep. The swarm and the audit log stay. HOST_CONNECTED: a manager’s agent is still connected. If stacks follow git, it also requires the permissions to unfollow them, and warns with SOURCE_FORGOTTEN.',
  fields: (t) => ({ cluster: t.id({ required: true }) }),
});
const ExternalCaInput = builder.inputType('ExternalCaInput', {
  description: 'An external CA that signs the certificates of nodes.',
  fields: (t) => ({
    url: t.string({ required: true }),
    protocol: t.string({ description: 'Only cfssl, the default.' }),
    caCertificate: t.string({ description: 'The root certificate that it signs with, as PEM.' }),
    options: t.stringList({ description: 'Options of the protocol, as KEY=VALUE.' }),
  }),
});

operationMutation(updateClusterMutation, {
  description:
    'Changes swarm settings (`docker swarm update`). Settings you leave out stay. If you turn on autolock, a warning reminds you to save the unlock key. Codes: NOT_ADOPTED, CLUSTER_UNREACHABLE.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    autolock: t.boolean({ description: 'Managers need the unlock key after a restart.' }),
    protection: t.field({ type: ProtectionLevelEnum, description: protectionDescription }),
    protectData: t.boolean({ description: protectDataDescription }),
    certificateExpirySeconds: t.int({
      description:
        'How long a node’s certificate is valid: at least 3600. Docker’s default: 7776000 (90 days).',
    }),
    heartbeatPeriodSeconds: t.int({
      description: 'A node is Down after three missed heartbeats. 0: Docker’s default, 5.',
    }),
    taskHistoryLimit: t.int({
      description: 'Number of old tasks to keep per replica. -1: all. Docker’s default: 5.',
    }),
    snapshotInterval: t.int({
      description: 'Number of raft log entries between snapshots. Docker’s default: 10000.',
    }),
    keepOldSnapshots: t.int({ description: 'Number of old raft snapshots to keep. Docker’s default: 0.' }),
    externalCas: t.field({
      type: [ExternalCaInput],
      description: 'Certificate authorities that sign for nodes in the place of the managers. Replaces all.',
    }),
  }),
});
operationMutation(rotateUnlockKeyMutation, {
  description:
    'Creates a new unlock key. To get it, use revealUnlockKey. Keep the old key too: a manager that is offline now may need it. Codes: AUTOLOCK_OFF, NOT_ADOPTED.',
  fields: (t) => ({ cluster: t.id({ required: true }) }),
});
operationMutation(rotateCAMutation, {
  description:
    'Replaces the root CA (`docker swarm ca --rotate`), all node certificates and both join tokens. Waits until every node has its new certificate, usually a few seconds. Nodes that are not Ready block the rotation; a warning names them first. At the deadline: CA_ROTATION_BLOCKED with the missing nodes. The rotation continues then, and also if you cancel. Codes: NOT_ADOPTED.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    deadlineSeconds: t.int({ description: '1 to 86400. Default 300.' }),
  }),
});
payloadMutation(revealUnlockKeyMutation, {
  description:
    'Reads the unlock key from a manager and records that first. If the key was created by a caller without secret:reveal, Skep has stored it, and returns that copy with the warning UNLOCK_KEY_NOT_CONFIRMED when no manager can provide it. The copy is deleted ten minutes after the first reveal.',
  fields: (t) => ({ cluster: t.id({ required: true }) }),
  payload: (t: PayloadFields<{ unlockKey: string | null }>) => ({
    unlockKey: t.string({
      nullable: true,
      description: 'Null if autolock is off.',
      resolve: ({ secret }) => secret?.unlockKey,
    }),
  }),
});
