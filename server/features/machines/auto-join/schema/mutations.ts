// The mutations that create and confirm install commands.

import { sh } from '../../../../../shared/shell-quote.ts';
import { builder } from '../../../../graphql/builder.ts';
import { extraAgentPermissions } from '../../../../hosts/agents/allow-input.ts';
import { EnrolmentRef } from '../../../../hosts/schema/enrolment.ts';
import {
  operationMutation,
  type PayloadFields,
  payloadMutation,
} from '../../../../operations/schema/operation-mutation.ts';
import { AvailabilityEnum } from '../../../../swarm/nodes/schema/enums.ts';
import { LabelInput } from '../../../../swarm/nodes/schema/inputs.ts';
import { confirmEnrolmentsMutation } from '../confirm-enrolments.ts';
import { createEnrolmentMutation } from '../create-enrolment.ts';

const EnrolmentJoinInput = builder.inputType('EnrolmentJoinInput', {
  description: 'How an install command joins its hosts. They always become workers.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    labels: t.field({
      type: [LabelInput],
      description:
        'Node labels, set before the first task can start there. Requires the permission node:label.',
    }),
    availability: t.field({
      type: AvailabilityEnum,
      description: 'Default ACTIVE. Another value requires the permission node:availability.',
    }),
    ephemeralMinutes: t.int({
      description:
        'Makes the hosts ephemeral: Skep removes one that has been gone for this long, at most 30 days. Requires the permissions node:remove and host:update.',
    }),
  }),
});

payloadMutation(createEnrolmentMutation, {
  description:
    'Creates a secret for adding hosts. By default, one host can use it for 15 minutes. With `join`, a warning names the services with data that are not pinned.',
  fields: (t) => ({
    name: t.string({
      description: 'Name that the host will get. Further hosts get a number after it. Default: the hostname.',
    }),
    hosts: t.int({
      description: 'How many hosts can use the secret: at most 1000. Default 1, or 100 with `join`.',
    }),
    minutes: t.int({
      description: 'How long the secret is valid: at most a week, or a year with `join`. Default 15.',
    }),
    allow: t.stringList({
      description: `What the hosts allow after \`installCommand\`. A preset replaces their setting: full (gives the server root on them), restricted (the default for new hosts) or read-only. These values add to it: ${extraAgentPermissions.join(', ')}.`,
    }),
    join: t.field({
      type: EnrolmentJoinInput,
      description: 'Makes the server join each host that enrols. Also requires the permission host:join.',
    }),
  }),
  payload: (t: PayloadFields<{ id: string; secret: string; allow: string[]; isJoining: boolean }>) => ({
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
        secret && sh`node dist/agent.cjs --server ${agentUrl()} --enrolment-file -`,
    }),
    installCommand: t.string({
      nullable: true,
      description:
        'Run this command on each host. It installs or updates the agent and enrols the host. It contains the secret.',
      resolve: ({ secret }, _, { agentInstall }) =>
        secret && agentInstall.buildCommand(secret.secret, secret.allow, secret.isJoining),
    }),
  }),
});

operationMutation(confirmEnrolmentsMutation, {
  description:
    'Confirms enrolments that are SUSPENDED after a restore, so that they add and join hosts again. First revoke those that were revoked after the backup. Each also requires the permissions that creating it would. Codes: NOT_FOUND, AMBIGUOUS_REFERENCE, FORBIDDEN (also if the caller is limited to clusters). Warning: NOTHING_CHANGED (not suspended).',
  fields: (t) => ({
    ids: t.idList({
      description:
        'Ids, unique prefixes of at least 4 characters, or values of `hostName`. Default: all that are suspended.',
    }),
  }),
});
