// Builds an action from a mutation name and input that the server suggests.

import type { MutationName } from '../../../shared/generated/mutations.ts';
import { OperationPartsFragmentDoc } from '../../generated/documents.ts';
import type { RequestFn } from '../live/transport.ts';
import { type Action, type ActionMutation, createAction } from './action.ts';
import { describeMutation } from './describe-mutation.ts';

/** These mutations return more than the operation, such as a secret, so they have their own dialogs. */
const secretMutationPattern =
  /^(create(ApiKey|Enrolment|NotificationChannel|SignInLink|Silence|Webhook)|reveal\w+|rotateWebhookSecret)$/;

/** The titles of the mutations that problems and findings suggest. */
const titles: Readonly<Record<string, string>> = {
  acceptDataMove: 'Accept the copy',
  cancelOperation: 'Stop it',
  confirmEnrolments: 'Confirm install commands',
  decommissionNodes: 'Decommission',
  dismissProblem: 'Dismiss',
  forgetCluster: 'Forget',
  forgetHost: 'Forget the host',
  leaveSwarm: 'Leave swarm',
  moveService: 'Move',
  pauseStack: 'Pause syncs',
  pinService: 'Pin',
  promoteNodes: 'Promote',
  rebalanceCluster: 'Rebalance',
  releaseHost: 'Release',
  removeNodes: 'Remove node',
  removeStaleVolume: 'Remove the stale copy',
  rollbackService: 'Roll back',
  rollMaintenance: 'Start maintenance',
  rotateCA: 'Rotate the root CA',
  rotateJoinToken: 'Rotate the token',
  setNodeAvailability: 'Change availability',
  syncRepository: 'Sync now',
  unlockHosts: 'Unlock',
  unpinService: 'Unpin',
  updateAgents: 'Update agents',
  updateCluster: 'Update swarm',
  updateNodeLabels: 'Add the label',
  updateNotificationChannel: 'Enable',
  updateService: 'Update service',
  updateWebhook: 'Enable',
} satisfies Partial<Record<MutationName, string>>;

/** @returns null if the mutation has its own dialog or the name is invalid. */
export const createMutationAction = (
  request: RequestFn,
  { name, input }: { name: string; input: unknown },
  details: { title?: string; meaning: string; confirm?: string },
): Action | null => {
  if (secretMutationPattern.test(name) || !/^\w+$/.test(name)) return null;
  const inputType = `${name.charAt(0).toUpperCase()}${name.slice(1)}Input`;
  const source = `mutation($input: ${inputType}!) { act: ${name}(input: $input) { ...OperationParts } } ${OperationPartsFragmentDoc}`;
  const document = source as unknown as ActionMutation<object>;
  const { service, protection, availability } = input as Partial<Record<string, string>>;
  // These titles are a bare verb, and their steps name the service.
  const subject = !details.title && /^(pin|unpin|move)Service$/.test(name) ? (service ?? '') : '';
  const title = availability === 'PAUSE' && name === 'setNodeAvailability' ? 'Pause' : titles[name];
  const label = details.title ?? (protection === 'FULL' ? 'Turn on protection' : (title ?? 'Apply'));
  return createAction(request, document, input as object, {
    ...details,
    title: label,
    subject,
    question: (dryRun) =>
      dryRun
        ? describeMutation({
            action: name,
            input: input as Record<string, unknown>,
            targets: dryRun.targets,
            clusterName: dryRun.cluster?.name,
          })
        : `${label} ${subject}`.trim(),
  });
};
