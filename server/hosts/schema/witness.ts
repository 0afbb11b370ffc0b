// The GraphQL types for a host's agent as a witness of the audit log.

import { SignedHeadRef } from '../../audit/schema/head.ts';
import { builder, withPermission } from '../../graphql/builder.ts';
import type { Contradiction, Witness } from '../agents/audit-witnesses.ts';
import { HostRef } from './host.ts';

const AuditContradictionRef = builder.objectRef<Contradiction>('AuditContradiction').implement({
  description: 'Proof that the audit log was changed: it does not match the head that an agent saved.',
  fields: (t) => ({
    held: t.expose('held', { type: SignedHeadRef }),
    hash: t.exposeString('hash', {
      nullable: true,
      description: 'The hash in the audit log. Null if the record is missing.',
    }),
    at: t.expose('at', { type: 'DateTime', description: 'When Skep found this.' }),
  }),
});

const AuditWitnessRef = builder.objectRef<Witness>('AuditWitness').implement({
  description: 'An agent that saves signed heads of the audit log.',
  fields: (t) => ({
    newest: t.expose('newest', {
      type: SignedHeadRef,
      nullable: true,
      description: 'The latest head that it has confirmed since the server started.',
    }),
    contradiction: t.expose('contradiction', { type: AuditContradictionRef, nullable: true }),
  }),
});

builder.objectField(HostRef, 'auditWitness', (t) =>
  t.field({
    type: AuditWitnessRef,
    nullable: true,
    ...withPermission(
      'audit:read',
      'The audit log heads that its agent has saved. Null if you lack the permission.',
    ),
    resolve: ({ id }, _, { witnesses }) => witnesses.get(id),
  }),
);
