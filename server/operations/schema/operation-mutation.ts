// Helpers that expose an action as a GraphQL mutation.

import type { FieldMap, InputFieldMap, ObjectRef } from '@pothos/core';
import type { z } from 'zod';
import { capitalize } from '../../../shared/wording.ts';
import { addMutationAction } from '../../audit/schema/actions.ts';
import { builder } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import type { Mutation } from '../mutation.ts';
import type { Operation } from '../operation.ts';
import { GuardEnum } from './enums.ts';
import type { FieldsMatching } from './input-fields.ts';
import { asOwnResponse, OperationRef } from './operation.ts';
import { assertSucceeded } from './require-success.ts';

type Types = typeof builder.$inferSchemaTypes;
export type InputFields = PothosSchemaTypes.InputFieldBuilder<Types, 'InputObject'>;

/**
 * The result of a mutation. `secret` is the action's return value. It is null until the operation succeeds,
 * and on a retry.
 */
type MutationResult<Secret> = { operation: Operation; secret: Secret | null };

/** Defines an input type with the action's fields plus those that all mutations share. */
const defineActionInput = (name: string, fields: (t: InputFields) => InputFieldMap) =>
  builder.inputType(name, {
    description: `The input of \`${name.charAt(0).toLowerCase()}${name.slice(1, -'Input'.length)}\`.`,
    fields: (t: InputFields) => ({
      ...fields(t),
      reason: t.string({ description: 'For the audit log.' }),
      dryRun: t.boolean({ description: 'Only check; change and record nothing. Default false.' }),
      waitSeconds: t.float({
        description:
          'How long to wait for the result: 0 to 120. Default 45. Then returns the open operation, or BUSY if still queued.',
      }),
      idempotencyKey: t.string({
        description:
          'Makes retries safe: for 24 hours, the same key returns the same operation, with `isReplay` and without secrets. A retryable refusal releases the key. Per actor and mutation. Not with dryRun.',
      }),
      requireSuccess: t.boolean({
        description:
          'Makes every state but SUCCEEDED a GraphQL error with the HTTP status 409. An open operation gives STILL_RUNNING. Default false.',
      }),
      override: t.field({ type: [GuardEnum], description: 'Safety checks to skip. Requires a reason.' }),
    }),
  });

export const deadlineFields = (t: InputFields) => ({
  deadlineSeconds: t.int({
    description: 'Limit for the whole operation, counted from `startedAt`: 1 to 86,400. Default 600.',
  }),
});

/** `references` has the original values of the input fields in which names were replaced by ids. */
type MutationArgs = { input: { requireSuccess?: unknown }; references?: Record<string, unknown> };

type MutationOptions<Schema extends z.ZodType, Fields> = {
  description: string;
  /** The compiler requires the same fields as in the mutation's zod schema. */
  fields: (t: InputFields) => FieldsMatching<Fields, Schema>;
};

/** Annotate the parameter of `payload` with this type. `Secret` is what the action returns. */
export type PayloadFields<Secret> = PothosSchemaTypes.ObjectFieldBuilder<Types, MutationResult<Secret>>;

const addMutation = <Response>(
  { name, permission, implies }: Mutation,
  { description, fields }: { description: string; fields: (t: InputFields) => InputFieldMap },
  type: ObjectRef<Types, Response>,
  toResponse: (result: MutationResult<unknown>) => Response,
): void => {
  addMutationAction(name);
  const input = defineActionInput(`${capitalize(name)}Input`, fields);
  const implied = implies.length > 0 ? ` Can also have the effects of: ${implies.join(', ')}.` : '';
  builder.mutationField(name, (t) =>
    t.field({
      type: type as ObjectRef<Types, unknown>,
      description: `${description}${implied} Permission: ${permission}.`,
      extensions: { actionPermission: permission },
      args: { input: t.arg({ type: input, required: true }) },
      resolve: async (_, args: MutationArgs, context: Context) => {
        const { operations, requester, session } = context;
        const { requireSuccess, ...input } = args.input;
        const { operation, secret, isReplay } = await operations.perform(
          session === null ? requester : { ...requester, sessionId: session },
          name,
          input,
          args.references,
        );
        if (requireSuccess) assertSucceeded(context, operation);
        return toResponse({ operation: asOwnResponse(operation, isReplay), secret });
      },
    }),
  );
};

/** Adds the field of a mutation: `name(input: NameInput!): Operation!`. */
export const operationMutation = <Schema extends z.ZodType, Fields extends InputFieldMap>(
  mutation: Mutation<Schema>,
  options: MutationOptions<Schema, Fields>,
): void => addMutation(mutation, options, OperationRef, ({ operation }) => operation);

/**
 * Adds the field of a mutation that returns extra data: `name(input: NameInput!): NamePayload!`. The payload
 * has `operation` and the fields from `payload`.
 */
export const payloadMutation = <Schema extends z.ZodType, Fields extends InputFieldMap, Secret>(
  mutation: Mutation<Schema>,
  options: MutationOptions<Schema, Fields> & { payload: (t: PayloadFields<Secret>) => FieldMap },
): void => {
  const type = builder.objectRef<MutationResult<Secret>>(`${capitalize(mutation.name)}Payload`).implement({
    description: `The operation and the result of \`${mutation.name}\`.`,
    fields: (t) => ({ operation: t.expose('operation', { type: OperationRef }), ...options.payload(t) }),
  });
  addMutation(mutation, options, type, (result) => result as MutationResult<Secret>);
};
