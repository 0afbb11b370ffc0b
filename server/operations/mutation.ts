// Declares a mutation once, for both its action (action.ts) and its GraphQL field (schema/operation-mutation.ts).
import type { z } from 'zod';
import type { MutationName } from '../../shared/mutation-names.ts';
import type { Permission } from '../../shared/permissions.ts';

export type Mutation<Schema extends z.ZodType = z.ZodType> = {
  /** The name of the GraphQL field, and the `action` of its operations and audit records. */
  name: MutationName;
  /** Checked before the input is parsed, and again for the cluster that the action resolves. */
  permission: Permission;
  /** Validates the input, except for the fields that all mutations share (input.ts). */
  input: Schema;
};

export const defineMutation = <Schema extends z.ZodType>(
  name: MutationName,
  permission: Permission,
  input: Schema,
): Mutation<Schema> => ({ name, permission, input });
