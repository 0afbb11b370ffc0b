// Builds an action from a mutation name and input that the server suggests.

import type { MutationName } from '../../../shared/mutation-names.ts';
import { OperationPartsFragmentDoc } from '../../generated/documents.ts';
import type { RequestFn } from '../live/transport.ts';
import { type Action, type ActionMutation, createAction } from './action.ts';

/** These mutations return more than the operation, such as a secret, so they have their own dialogs. */
const secretMutationPattern =
  /^(create(ApiKey|Enrolment|NotificationChannel|SignInLink|Silence|Webhook)|reveal\w+|rotateWebhookSecret)$/;

/** The mutations that problems and findings suggest. For any other, only the server checks the permission. */
const suggestedMutations: Readonly<Record<string, Pick<Action, 'title' | 'permission'>>> = {
  acceptDataMove: { title: 'Accept the move', permission: 'service:write' },
  cancelOperation: { title: 'Stop it', permission: 'operation:cancel' },
  confirmEnrolments: { title: 'Confirm install commands', permission: 'host:enrol' },
  decommissionNodes: { title: 'Decommission', permission: 'node:remove' },
  forgetCluster: { title: 'Forget', permission: 'cluster:update' },
  forgetHost: { title: 'Forget the host', permission: 'host:update' },
  leaveSwarm: { title: 'Leave swarm', permission: 'host:leave' },
  moveService: { title: 'Move', permission: 'volume:move' },
  pauseStack: { title: 'Pause syncs', permission: 'service:write' },
  pinService: { title: 'Pin', permission: 'service:write' },
  promoteNodes: { title: 'Promote', permission: 'node:promote' },
  rebalanceCluster: { title: 'Rebalance', permission: 'service:write' },
  releaseHost: { title: 'Release', permission: 'host:enrol' },
  removeNodes: { title: 'Remove node', permission: 'node:remove' },
  removeStaleVolume: { title: 'Remove the stale copy', permission: 'host:prune' },
  rollbackService: { title: 'Roll back', permission: 'service:write' },
  rollMaintenance: { title: 'Start maintenance', permission: 'maintenance:run' },
  rotateCA: { title: 'Rotate the root CA', permission: 'secret:rotate' },
  rotateJoinToken: { title: 'Rotate the token', permission: 'secret:rotate' },
  setNodeAvailability: { title: 'Change availability', permission: 'node:availability' },
  syncRepository: { title: 'Sync now', permission: 'service:write' },
  unlockHosts: { title: 'Unlock', permission: 'cluster:update' },
  unpinService: { title: 'Unpin', permission: 'service:write' },
  updateAgents: { title: 'Update agents', permission: 'host:update' },
  updateCluster: { title: 'Update swarm', permission: 'cluster:update' },
  updateNodeLabels: { title: 'Add the label', permission: 'node:label' },
  updateNotificationChannel: { title: 'Enable', permission: 'webhook:write' },
  updateService: { title: 'Update service', permission: 'service:write' },
  updateWebhook: { title: 'Enable', permission: 'webhook:write' },
} satisfies Partial<Record<MutationName, Pick<Action, 'title' | 'permission'>>>;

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
  const defaults = suggestedMutations[name] ?? { title: 'Apply', permission: null };
  const { service } = input as { service?: string };
  // These titles are a bare verb, and their steps name the service.
  const subject = !details.title && /^(pin|unpin|move)Service$/.test(name) ? (service ?? '') : '';
  return createAction(request, document, input as object, { ...defaults, ...details, subject });
};
