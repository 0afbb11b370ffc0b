// Declares a mutation once, for both its action (action.ts) and its GraphQL field (schema/operation-mutation.ts).

import type { z } from 'zod';
import type { MutationInputs, MutationName } from '../../shared/generated/mutations.ts';
import type { Permission } from '../../shared/permissions.ts';

/** The server starts all but the mutations by itself. */
export type ActionName =
  | MutationName
  | 'addAutomaticPin'
  | 'finishMove'
  | 'orderPinHolds'
  | 'releaseHeldPin'
  | 'removeAutomaticPin'
  | 'removeEphemeralHost'
  | 'removeTemporaryChanges'
  | 'restartAfterPinHold'
  | 'restorePinLabel';

/** A mutation with its input, as a caller would send it. */
export type MutationRequest<Name extends MutationName = MutationName> = {
  [Each in Name]: { mutation: Each; input: MutationInputs[Each] };
}[Name];

export type Mutation<Schema extends z.ZodType = z.ZodType> = {
  /** The name of the GraphQL field, and the `action` of its operations and audit records. */
  name: MutationName;
  /** Checked before the input is parsed, and again for the cluster that the action resolves. */
  permission: Permission;
  /** Validates the input, except for the fields that all mutations share (input.ts). */
  input: Schema;
  /**
   * What it can also do to nodes and services, as the permissions that allow doing so directly. This only documents them:
   * the caller needs one only if the action checks it.
   */
  implies: readonly Permission[];
};

export const defineMutation = <Schema extends z.ZodType>(
  name: MutationName,
  permission: Permission,
  input: Schema,
  implies: readonly Permission[] = [],
): Mutation<Schema> => ({ name, permission, input, implies });
