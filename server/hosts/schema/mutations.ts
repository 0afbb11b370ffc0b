// The mutations for hosts and enrolments.
import {
  operationMutation,
  type PayloadFields,
  payloadMutation,
} from '../../operations/schema/operation-mutation.ts';
import {
  createEnrolmentMutation,
  forgetHostMutation,
  releaseHostMutation,
  renameHostMutation,
  revokeHostMutation,
} from '../actions.ts';
import { extraAgentPermissions } from '../agents/allow-input.ts';
import { revokeEnrolmentMutation } from '../revoke-enrolment.ts';
import { updateAgentsMutation } from '../update-agents.ts';
import { EnrolmentRef } from './enrolment.ts';

payloadMutation(createEnrolmentMutation, {
  description: 'Creates a secret for adding hosts. By default, one host can use it for 15 minutes.',
  fields: (t) => ({
    name: t.string({
      description: 'Name that the host will get. Further hosts get a number after it. Default: the hostname.',
    }),
    hosts: t.int({ description: 'How many hosts can use the secret: at most 1000. Default 1.' }),
    minutes: t.int({ description: 'How long the secret is valid: at most a week. Default 15.' }),
    allow: t.stringList({
      description: `What the hosts allow after \`installCommand\`. A preset replaces their setting: full (gives the server root on them), restricted (the default for new hosts) or read-only. These values add to it: ${extraAgentPermissions.join(', ')}.`,
    }),
  }),
  payload: (t: PayloadFields<{ id: string; secret: string; allow: string[] }>) => ({
    enrolment: t.field({
      type: EnrolmentRef,
      nullable: true,
      resolve: ({ secret }, _, { enrolments }) => secret && enrolments.find(secret.id),
    }),
    secret: t.string({
      nullable: true,
      description: 'Shown only once. Null if the operation has not succeeded yet, or on a retry.',
      resolve: ({ secret }) => secret?.secret,
    }),
    command: t.string({
      nullable: true,
      description:
        'Run this on the host, in a built checkout. It asks for the secret, which therefore does not appear in process lists or the shell history.',
      resolve: ({ secret }, _, { agentUrl }) =>
        secret && `node dist/agent.cjs --server ${agentUrl()} --enrolment-file -`,
    }),
    installCommand: t.string({
      nullable: true,
      description:
        'Run this line on each host. It installs or updates the agent and enrols the host. It contains the secret.',
      resolve: ({ secret }, _, { agentInstall }) =>
        secret && agentInstall.buildCommand(secret.secret, secret.allow),
    }),
  }),
});

operationMutation(revokeEnrolmentMutation, {
  description:
    'Revokes an enrolment, so that its secret and install line add no more hosts. Those that it added stay. Codes: NOT_FOUND, AMBIGUOUS_REFERENCE, FORBIDDEN (the caller is limited to clusters). Warnings: HOSTS_REMAIN (names these hosts), JOIN_TOKEN_KNOWN (some joined a swarm), NOTHING_CHANGED (already revoked).',
  fields: (t) => ({
    id: t.id({
      required: true,
      description:
        'Its id, a unique prefix of at least 4 characters, or its `hostName`. A secret starts with `skep_enr_` and the id.',
    }),
  }),
});

operationMutation(renameHostMutation, {
  description: 'Renames a host. NAME_TAKEN.',
  fields: (t) => ({ id: t.id({ required: true }), name: t.string({ required: true }) }),
});
operationMutation(revokeHostMutation, {
  description:
    'Disconnects a host’s agent and rejects it from now on. The engine and its swarm membership stay as they are. Warnings: OPEN_ENROLMENTS (the enrolment that added it is still open), JOIN_TOKEN_KNOWN (it joined a swarm).',
  fields: (t) => ({ id: t.id({ required: true }) }),
});
operationMutation(releaseHostMutation, {
  description:
    'Ends a host’s quarantine, so that Skep accepts its agent again. If the key was really copied, revoke the host and enrol it again instead. Codes: HOST_NOT_QUARANTINED, ENGINE_CLAIMED. Warning: ENGINE_NOT_SEEN (the agent reported another id).',
  fields: (t) => ({
    id: t.id({ required: true }),
    engine: t.id({
      description: 'Id of the host’s new engine, if Docker was reinstalled. Default: no change.',
    }),
  }),
});
operationMutation(forgetHostMutation, {
  description:
    'Removes a disconnected host from the list. Its audit records stay. HOST_CONNECTED: its agent is connected.',
  fields: (t) => ({ id: t.id({ required: true }) }),
});
operationMutation(updateAgentsMutation, {
  description:
    'Updates agents to the server’s version, one at a time. Each must reconnect before the next begins; after a failure, the rest are SKIPPED. Only for hosts that allow `update`. Codes: NOT_ALLOWED, HOST_OFFLINE.',
  fields: (t) => ({
    hosts: t.idList({ description: 'Default: all connected hosts that allow it.' }),
  }),
});
