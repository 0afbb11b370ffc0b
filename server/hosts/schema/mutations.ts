// The mutations for hosts and enrolments.
import { operationMutation } from '../../operations/schema/operation-mutation.ts';
import {
  forgetHostMutation,
  releaseHostMutation,
  renameHostMutation,
  revokeHostMutation,
} from '../actions.ts';
import { revokeEnrolmentMutation } from '../revoke-enrolment.ts';
import { updateAgentsMutation } from '../update-agents.ts';

operationMutation(revokeEnrolmentMutation, {
  description:
    'Revokes an enrolment, so that its secret and install command add no more hosts. Those that it added stay. Codes: NOT_FOUND, AMBIGUOUS_REFERENCE, FORBIDDEN (the caller is limited to clusters). Warnings: HOSTS_REMAIN (names these hosts), JOIN_TOKEN_KNOWN (some joined a swarm), NOTHING_CHANGED (already revoked).',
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
    'Disconnects a host’s agent and rejects it from now on. The engine and its swarm membership stay as they are. Warnings: OPEN_ENROLMENTS (the install command that added it is still open), JOIN_TOKEN_KNOWN (it joined a swarm).',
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
