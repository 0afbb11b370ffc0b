// Builds an action from a mutation name and input that the server suggests.
import { OperationPartsFragmentDoc } from '../../generated/documents.ts';
import type { RequestFn } from '../live/transport.ts';
import { type Action, type ActionMutation, createAction } from './action.ts';

/** These mutations return more than the operation, such as a secret, so they have their own dialogs. */
const secretMutationPattern =
  /^(create(ApiKey|Enrolment|NotificationChannel|SignInLink|Silence|Webhook)|reveal\w+|rotateWebhookSecret)$/;

/** The permissions of the mutations that problems suggest. For any other, only the server checks it. */
const permissions: Readonly<Record<string, string>> = {
  acceptDataMove: 'service:write',
  releaseHost: 'host:enrol',
  removeNodes: 'node:remove',
  rollbackService: 'service:write',
  rotateCA: 'secret:rotate',
  rotateJoinToken: 'secret:rotate',
  setNodeAvailability: 'node:availability',
  unlockHosts: 'cluster:update',
  updateNodeLabels: 'node:label',
  updateService: 'service:write',
};

/** @returns null if the mutation has its own dialog or the name is invalid. */
export const createMutationAction = (
  request: RequestFn,
  { name, input }: { name: string; input: unknown },
  details: Pick<Action, 'title' | 'meaning'>,
): Action | null => {
  if (secretMutationPattern.test(name) || !/^\w+$/.test(name)) return null;
  const inputType = `${name.charAt(0).toUpperCase()}${name.slice(1)}Input`;
  const source = `mutation($input: ${inputType}!) { act: ${name}(input: $input) { ...OperationParts } } ${OperationPartsFragmentDoc}`;
  const document = source as unknown as ActionMutation<object>;
  const permission = permissions[name] ?? null;
  return createAction(request, document, input as object, { ...details, subject: '', permission });
};
