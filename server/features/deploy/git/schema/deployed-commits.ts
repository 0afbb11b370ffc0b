// Adds the deployed commit to operations, versions and audit records.
import { parseRedactedInput } from '../../../../audit/redact-record.ts';
import { AuditRecordRef } from '../../../../audit/schema/record.ts';
import { builder } from '../../../../graphql/builder.ts';
import { OperationRef } from '../../../../operations/schema/operation.ts';
import type { DeployedCommit } from '../../../../swarm/versions/version.ts';
import { VersionRef } from '../../versions/schema/version.ts';
import { fromDeployedCommit } from '../follow/source.ts';
import type { Commit } from '../repository/commit.ts';
import { CommitRef } from './commit.ts';

const getInputCommit = (input: unknown): Commit | null => {
  const { commit } = Object(input) as { commit?: DeployedCommit };
  return commit ? fromDeployedCommit(commit) : null;
};

builder.objectField(VersionRef, 'commit', (t) =>
  t.field({
    type: CommitRef,
    nullable: true,
    description: 'The commit that a sync deployed, or that of the version which a rollback restored.',
    resolve: ({ commit }) => commit && fromDeployedCommit(commit),
  }),
);

builder.objectField(OperationRef, 'commit', (t) =>
  t.field({
    type: CommitRef,
    nullable: true,
    description: 'The commit that a sync deploys. Its `reason` has the same as a text.',
    resolve: ({ actor, input }) => (actor.kind === 'GIT_SOURCE' ? getInputCommit(input) : null),
  }),
);

builder.objectField(AuditRecordRef, 'commit', (t) =>
  t.field({
    type: CommitRef,
    nullable: true,
    description:
      'The commit that a sync deployed, from the input of its intent. `reason` has the same as a text.',
    resolve: async (row, _, { db }) => {
      const { actorKind, phase, operationId } = row;
      if (actorKind !== 'GIT_SOURCE' || operationId === null) return null;
      const intent =
        phase === 'INTENT'
          ? row
          : await db.read.auditRecord.findFirst({ where: { operationId, phase: 'INTENT' } });
      return intent && getInputCommit(parseRedactedInput(intent));
    },
  }),
);
