// The query that lists what a user or key leaves behind, and the mutation that revokes it.
import { ActorRef } from '../../../../audit/schema/record.ts';
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { NextStepRef } from '../../../../graphql/next-step.ts';
import { operationMutation } from '../../../../operations/schema/operation-mutation.ts';
import { findHolder, type Holder } from '../holder.ts';
import { type AccessItem, accessKinds } from '../item.ts';
import { listRemainingAccess } from '../remaining-access.ts';
import { revokeAccessMutation } from '../revoke-access.ts';

const AccessKindEnum = builder.enumType('RemainingAccessKind', {
  description: 'What a user or key can leave behind.',
  values: accessKinds,
});

const AccessItemRef = builder.objectRef<AccessItem>('RemainingAccessItem').implement({
  description: 'Something that keeps working when the access of its creator ends.',
  fields: (t) => ({
    kind: t.expose('kind', { type: AccessKindEnum }),
    itemId: t.exposeID('id', { description: 'For `keep` of `revokeAccess`.' }),
    name: t.exposeString('name'),
    detail: t.exposeString('detail', { description: 'Continues a sentence that starts with the name.' }),
    lastUsedAt: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'Null unless it is a key that was used.',
      resolve: ({ lastUsedAt }) => lastUsedAt,
    }),
    isRevocable: t.boolean({
      description: 'Whether `revokeAccess` tries to end it. False for the key that sends this request.',
      resolve: ({ revocation }) => revocation !== undefined,
    }),
    nextStep: t.expose('nextStep', { type: NextStepRef, description: 'The step that ends it.' }),
  }),
});

const RemainingAccessRef = builder
  .objectRef<{ holder: Holder; items: readonly AccessItem[] }>('RemainingAccess')
  .implement({
    description: 'What a user or key leaves behind, also through the keys that they created.',
    fields: (t) => ({
      holder: t.field({ type: ActorRef, resolve: ({ holder: { kind, id, name } }) => ({ kind, id, name }) }),
      hasAccount: t.boolean({
        description: 'False for a key, a user from OpenID and a deleted account.',
        resolve: ({ holder }, _, { accounts }) => accounts.find(holder.id)?.id === holder.id,
      }),
      items: t.field({
        type: [AccessItemRef],
        resolve: ({ items }) => items.filter(({ isVisible }) => isVisible),
      }),
      isComplete: t.boolean({
        description: 'False if there are further items that you may not see.',
        resolve: ({ items }) => items.every(({ isVisible }) => isVisible),
      }),
    }),
  });

const holderDescription =
  'The id of an API key, or the name or id of a user: an account, also a deleted one, or a user from OpenID.';

builder.queryField('remainingAccess', (t) =>
  t.field({
    type: RemainingAccessRef,
    nullable: true,
    ...withPermission(
      'key:admin',
      'What a user or key leaves behind when their access ends. Null if they do not exist or you may not see them. AMBIGUOUS_REFERENCE.',
    ),
    args: { holder: t.arg.string({ required: true, description: holderDescription }) },
    resolve: async (_, args, context) => {
      const { actor } = context.requester;
      const holder = findHolder(context, args.holder, actor);
      return holder && { holder, items: await listRemainingAccess(context, holder, actor) };
    },
  }),
);

operationMutation(revokeAccessMutation, {
  description:
    'Disables an account or revokes a key, and ends the sessions of a user. Then revokes the keys, invitations and install commands in `remainingAccess`, and rotates its join tokens, each as a child operation with your permissions. Your own key stays. Warnings list what remains. It fails with PARTIAL unless all that you do not keep has ended. Codes: NOT_FOUND, AMBIGUOUS_REFERENCE.',
  fields: (t) => ({
    holder: t.string({ required: true, description: holderDescription }),
    keepHolder: t.boolean({
      description: 'True: the account stays enabled, or the key valid. Default false.',
    }),
    keep: t.stringList({
      description: 'Ids or names of items that stay valid. What a key has created is not kept with it.',
    }),
  }),
});
