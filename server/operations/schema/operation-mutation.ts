// Helpers that expose an action as a GraphQL mutation.

import type { FieldMap } from '@pothos/core';
import { addMutationAction } from '../../audit/schema/actions.ts';
import { builder, type withPermission } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import type { Operation } from '../operation.ts';
import { GuardEnum } from './enums.ts';
import { asOwnResponse, OperationRef } from './operation.ts';

type Types = typeof builder.$inferSchemaTypes;
export type InputFields = PothosSchemaTypes.InputFieldBuilder<Types, 'InputObject'>;
type Permission = Parameters<typeof withPermission>[0];

/**
 * The result of a mutation. `secret` is the action's return value. It is null until the operation succeeds,
 * and on a retry.
 */
export type MutationResult<Secret> = { operation: Operation; secret: Secret | null };

/** Defines an input type with the action's fields plus those that all mutations share. */
const defineActionInput = <Fields extends object>(name: string, fields: (t: InputFields) => Fields) =>
  builder.inputType(name, {
    description: `The input of \`${name.charAt(0).toLowerCase()}${name.slice(1, -'Input'.length)}\`.`,
    fields: (t: InputFields) =>
      ({
        ...fields(t),
        reason: t.string({ description: 'For the audit log.' }),
        dryRun: t.boolean({ description: 'Only check; change and record nothing. Default false.' }),
        waitSeconds: t.float({
          description:
            'How long to wait for the result: 0 to 120. Default 45. Then returns the open operation, or BUSY if still queued.',
        }),
        idempotencyKey: t.string({
          description:
            'Makes retries safe: for 24 hours, the same key returns the same operation, without secrets. Per actor and mutation. Not with dryRun.',
        }),
        override: t.field({ type: [GuardEnum], description: 'Safety checks to skip. Requires a reason.' }),
      }) as never,
  });

/** `references` has the original values of the input fields in which names were replaced by ids. */
type MutationArgs = { input: object; references?: Record<string, unknown> };

type MutationOptions = { permission: Permission; description: string; fields: (t: InputFields) => object };

const addMutation = (
  name: string,
  { permission, description, fields }: MutationOptions,
  type: object,
  toResponse: (result: MutationResult<never>) => object,
): void => {
  addMutationAction(name);
  const input = defineActionInput(`${name.charAt(0).toUpperCase()}${name.slice(1)}Input`, fields);
  builder.mutationField(name, (t) =>
    t.field({
      type,
      description: `${description} Permission: ${permission}.`,
      args: { input: t.arg({ type: input, required: true }) },
      resolve: async (_: unknown, args: MutationArgs, { operations, requester }: Context) => {
        const { operation, secret } = await operations.perform(
          requester,
          name,
          { ...args.input },
          args.references,
        );
        return toResponse({ operation: asOwnResponse(operation), secret } as MutationResult<never>);
      },
    } as never),
  );
};

/** Adds the mutation for an action: `name(input: NameInput!): Operation!`. */
export const operationMutation = (name: string, mutation: MutationOptions): void =>
  addMutation(name, mutation, OperationRef, ({ operation }) => operation);

/**
 * Adds the mutation for an action that returns extra data: `name(input: NameInput!): NamePayload!`. The
 * payload has `operation` and the fields from `payload`.
 */
export const payloadMutation = <Secret>(
  name: string,
  {
    payload,
    ...mutation
  }: MutationOptions & {
    payload: (t: PothosSchemaTypes.ObjectFieldBuilder<Types, MutationResult<Secret>>) => FieldMap;
  },
): void => {
  const type = builder
    .objectRef<MutationResult<Secret>>(`${name.charAt(0).toUpperCase()}${name.slice(1)}Payload`)
    .implement({
      description: `The operation and the result of \`${name}\`.`,
      fields: (t) => ({ operation: t.expose('operation', { type: OperationRef }), ...payload(t) }),
    });
  addMutation(name, mutation, type, (result) => result);
};
