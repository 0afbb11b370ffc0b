// How a mutation becomes an operation: its input, its field, its call.

import type { FieldMap } from '@pothos/core';
import { builder, type guarded } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import type { Operation } from '../operation.ts';
import { GuardEnum } from './enums.ts';
import { asOwnResponse, OperationRef } from './operation.ts';

type Types = typeof builder.$inferSchemaTypes;
export type InputFields = PothosSchemaTypes.InputFieldBuilder<Types, 'InputObject'>;
type Permission = Parameters<typeof guarded>[0];

/** How a mutation is answered. `secret`: what its action returned; null until it has succeeded, and on a retry. */
export type Answered<Secret> = { operation: Operation; secret: Secret | null };

/** An input type with the fields that every mutation has beside its own. */
const actionInput = <Fields extends object>(name: string, fields: (t: InputFields) => Fields) =>
  builder.inputType(name, {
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

type Mutation = { permission: Permission; description: string; fields: (t: InputFields) => object };

const addMutation = (
  name: string,
  { permission, description, fields }: Mutation,
  type: object,
  answerOf: (answered: Answered<never>) => object,
): void => {
  const input = actionInput(`${name.charAt(0).toUpperCase()}${name.slice(1)}Input`, fields);
  builder.mutationField(name, (t) =>
    t.field({
      type,
      description: `${description} Permission: ${permission}.`,
      args: { input: t.arg({ type: input, required: true }) },
      resolve: async (_: unknown, args: { input: object }, { operations, requester }: Context) => {
        const { operation, secret } = await operations.perform(requester, name, { ...args.input });
        return answerOf({ operation: asOwnResponse(operation), secret } as Answered<never>);
      },
    } as never),
  );
};

/** The mutation of an action: `name(input: NameInput!): Operation!`. */
export const operationMutation = (name: string, mutation: Mutation): void =>
  addMutation(name, mutation, OperationRef, ({ operation }) => operation);

/** The same for an action that answers more: `name(input: NameInput!): NamePayload!`, with these fields beside `operation`. */
export const payloadMutation = <Secret>(
  name: string,
  {
    payload,
    ...mutation
  }: Mutation & { payload: (t: PothosSchemaTypes.ObjectFieldBuilder<Types, Answered<Secret>>) => FieldMap },
): void => {
  const type = builder
    .objectRef<Answered<Secret>>(`${name.charAt(0).toUpperCase()}${name.slice(1)}Payload`)
    .implement({
      fields: (t) => ({ operation: t.expose('operation', { type: OperationRef }), ...payload(t) }),
    });
  addMutation(name, mutation, type, (answered) => answered);
};
