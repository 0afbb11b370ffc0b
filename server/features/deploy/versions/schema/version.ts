// GraphQL types for the versions of stacks and services.

import { ActorRef } from '../../../../audit/schema/record.ts';
import { builder, toEnumValues } from '../../../../graphql/builder.ts';
import { ignoreFailure } from '../../../../platform/failure.ts';
import {
  isGoodVersion,
  type Version,
  type VersionCause,
  type VersionOutcome,
} from '../../../../swarm/versions/version.ts';
import { findDrift, readStackHistory, truncateHistory } from '../../stacks/history.ts';
import { readStackState } from '../../stacks/stack-state.ts';

export const VersionKindEnum = builder.enumType('VersionKind', {
  description: 'What a version is of.',
  values: ['STACK', 'SERVICE'] as const,
});

const VersionCauseEnum = builder.enumType('VersionCause', {
  description: 'What created a version.',
  values: toEnumValues<VersionCause>({
    DEPLOY: 'The stack was deployed.',
    CREATE: 'The service was created.',
    UPDATE: 'The service was updated.',
    SCALE: 'The service was scaled.',
    ROLLBACK: 'A rollback or an undo restored an earlier state.',
    REMOVE: 'The stack or service was removed. This version is empty.',
    OBSERVED: 'Skep found this state, and saved it when it saw it run or before overwriting it.',
  }),
});

const VersionOutcomeEnum = builder.enumType('VersionOutcome', {
  description: 'How the change that created a version ended.',
  values: toEnumValues<VersionOutcome>({
    IN_PROGRESS: 'Its operation has not ended.',
    SUCCEEDED: 'Skep saw it run.',
    FAILED: 'Its operation failed, or Skep saw its tasks fail.',
    CANCELLED: 'Its operation was cancelled.',
    UNVERIFIED: 'Skep did not see it run, for example because of `detach`.',
  }),
});

const VersionImageRef = builder.objectRef<Version['images'][number]>('VersionImage').implement({
  description: 'The image of one service in a version.',
  fields: (t) => ({
    service: t.exposeString('service'),
    image: t.exposeString('image', { description: 'With its digest, if that was resolved.' }),
  }),
});

export const VersionRef = builder.objectRef<Version & { isCurrent: boolean }>('Version').implement({
  description: 'A stored state of a stack or service. `versionContent` returns its specs and files.',
  fields: (t) => ({
    number: t.exposeInt('number', { description: 'Counts from 1 for each stack or service.' }),
    cause: t.expose('cause', { type: VersionCauseEnum }),
    outcome: t.expose('outcome', { type: VersionOutcomeEnum }),
    isGood: t.boolean({ description: 'Whether it ran, and is not a removal.', resolve: isGoodVersion }),
    actor: t.expose('actor', {
      type: ActorRef,
      description: 'EXTERNAL for an OBSERVED version, whose authors the audit log names.',
    }),
    reason: t.exposeString('reason', { nullable: true }),
    operationId: t.exposeID('operationId', {
      description:
        'The operation that made or saved it. Empty for an outside release that Skep saved when it saw it run.',
    }),
    restoredFrom: t.exposeInt('restoredFrom', {
      nullable: true,
      description: 'The number of the version that a rollback restored.',
    }),
    images: t.expose('images', { type: [VersionImageRef] }),
    differingServices: t.stringList({
      nullable: true,
      description:
        'For the newest version of a stack, and the newest that is not OBSERVED: the services that differ from it now, for example after updateService. Read live. Null for other versions, while it is in progress, or if the cluster cannot be read.',
      resolve: async ({ kind, isCurrent, number, outcome, clusterId, name }, _, context) => {
        if (kind !== 'STACK' || !isCurrent || outcome === 'IN_PROGRESS') return null;
        const [history, current] = await Promise.all([
          readStackHistory(context.versions, clusterId, name),
          readStackState(context, clusterId, name).catch(ignoreFailure),
        ]);
        const drift = current && (await findDrift(truncateHistory(history, { number }), current));
        return drift?.newest ? drift.differing.toSorted() : null;
      },
    }),
    createdAt: t.expose('createdAt', { type: 'DateTime' }),
  }),
});
