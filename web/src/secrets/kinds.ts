// Secrets and configs share their pages. This file holds what differs: wording, permissions, size limits and
// mutations.
import {
  type ConfigPartsFragment,
  CreateConfigDocument,
  CreateSecretDocument,
  RemoveConfigDocument,
  RemoveSecretDocument,
  RotateConfigDocument,
  RotateSecretDocument,
  type SecretPartsFragment,
} from '../../generated/documents.ts';
import { type Action, createAction } from '../actions/action.ts';
import type { RequestFn } from '../live/transport.ts';
import { createValueAction, type ValueDraft } from './value-action.ts';

export type SecretOrConfigKind = 'secret' | 'config';
export type SecretOrConfig = SecretPartsFragment | ConfigPartsFragment;

type CreateInput = { cluster: string; name: string; labels: { key: string; value: string }[] };
type RotationOptions = { name: string | null; services: string[] | null; removeOld: boolean };

export const kindSettings = {
  secret: { pluralTitle: 'Secrets', permission: 'secret:write', maxBytes: 511_999 },
  config: { pluralTitle: 'Configs', permission: 'config:write', maxBytes: 1_023_999 },
} as const;

export const createSecretOrConfigAction = (
  request: RequestFn,
  kind: SecretOrConfigKind,
  input: CreateInput,
  draft: ValueDraft,
  onSent: () => void,
): Action => {
  const details = {
    title: `Create ${kind}`,
    subject: input.name,
    meaning: `You cannot change a ${kind} later. To use a new value, rotate it.`,
  };
  return kind === 'secret'
    ? createValueAction(request, CreateSecretDocument, input, draft, onSent, details)
    : createValueAction(request, CreateConfigDocument, input, draft, onSent, details);
};

export const rotateSecretOrConfigAction = (
  request: RequestFn,
  kind: SecretOrConfigKind,
  { id, name, cluster }: SecretOrConfig,
  rotation: RotationOptions,
  draft: ValueDraft,
  onSent: () => void,
): Action => {
  const details = {
    title: 'Replace',
    subject: name,
    meaning:
      'Creates a new version and updates the services that use it, one by one. Files in the containers keep their names. Skep stops at the first failure.',
  };
  return kind === 'secret'
    ? createValueAction(
        request,
        RotateSecretDocument,
        { cluster: cluster.id, secret: id, ...rotation },
        draft,
        onSent,
        details,
      )
    : createValueAction(
        request,
        RotateConfigDocument,
        { cluster: cluster.id, config: id, ...rotation },
        draft,
        onSent,
        details,
      );
};

export const removeSecretOrConfigAction = (
  request: RequestFn,
  kind: SecretOrConfigKind,
  { id, name, cluster }: SecretOrConfig,
): Action => {
  const details = {
    title: 'Remove',
    subject: `the ${kind} ${name}`,
    meaning: `Deletes the ${kind} and its value from the swarm. You cannot undo this.`,
    confirm: name,
  };
  return kind === 'secret'
    ? createAction(request, RemoveSecretDocument, { cluster: cluster.id, secret: id }, details)
    : createAction(request, RemoveConfigDocument, { cluster: cluster.id, config: id }, details);
};
