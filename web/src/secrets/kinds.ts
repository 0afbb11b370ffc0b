// Secrets and configs differ in words, permissions and documents. Their pages are the same.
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
import { createValueAction, type Given } from './value-action.ts';

export type Kind = 'secret' | 'config';
export type SecretOrConfig = SecretPartsFragment | ConfigPartsFragment;

type Fresh = { cluster: string; name: string; labels: { key: string; value: string }[] };
type Rotation = { name: string | null; services: string[] | null; removeOld: boolean };

export const kinds = {
  secret: { many: 'Secrets', permission: 'secret:write', mostBytes: 511_999 },
  config: { many: 'Configs', permission: 'config:write', mostBytes: 1_023_999 },
} as const;

export const createAny = (
  request: RequestFn,
  kind: Kind,
  input: Fresh,
  given: Given,
  onSent: () => void,
): Action => {
  const about = {
    title: `Create ${kind}`,
    subject: input.name || 'new',
    meaning: `You cannot change a ${kind} later. To use a new value, rotate it.`,
    permission: kinds[kind].permission,
  };
  return kind === 'secret'
    ? createValueAction(request, CreateSecretDocument, input, given, onSent, about)
    : createValueAction(request, CreateConfigDocument, input, given, onSent, about);
};

export const replaceAny = (
  request: RequestFn,
  kind: Kind,
  { id, name, cluster }: SecretOrConfig,
  rotation: Rotation,
  given: Given,
  onSent: () => void,
): Action => {
  const about = {
    title: 'Replace',
    subject: name,
    meaning:
      'Creates a new version and updates the services that use it, one by one. Files in the containers keep their names. Skep stops at the first failure.',
    permission: kinds[kind].permission,
  };
  return kind === 'secret'
    ? createValueAction(
        request,
        RotateSecretDocument,
        { cluster: cluster.id, secret: id, ...rotation },
        given,
        onSent,
        about,
      )
    : createValueAction(
        request,
        RotateConfigDocument,
        { cluster: cluster.id, config: id, ...rotation },
        given,
        onSent,
        about,
      );
};

export const removeAny = (request: RequestFn, kind: Kind, { id, name, cluster }: SecretOrConfig): Action => {
  const about = {
    title: 'Remove',
    subject: name,
    meaning: `Deletes the ${kind} and its value from the swarm. You cannot undo this.`,
    permission: kinds[kind].permission,
    confirm: name,
  };
  return kind === 'secret'
    ? createAction(request, RemoveSecretDocument, { cluster: cluster.id, secret: id }, about)
    : createAction(request, RemoveConfigDocument, { cluster: cluster.id, config: id }, about);
};
