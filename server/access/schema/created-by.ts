// The field `createdBy`, which every object that stores the id of its creator has.
import type { Actor } from '../../audit/actor.ts';
import { ActorRef } from '../../audit/schema/record.ts';
import type { Context } from '../../graphql/context.ts';
import { toActor } from '../principals.ts';

export const createdByFieldOptions = {
  type: ActorRef,
  nullable: true as const,
  description: 'The key or user that created it, with its current name. Null if Skep does not know it.',
  resolve: (
    { createdById }: { createdById: string | null },
    _: object,
    { principals }: Context,
  ): Actor | null => {
    const creator = createdById === null ? null : principals.find(createdById);
    return creator && toActor(creator);
  },
};
