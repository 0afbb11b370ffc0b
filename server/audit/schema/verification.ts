// The GraphQL types for the result of verifying the audit log.
import { builder } from '../../graphql/builder.ts';
import type { FullVerification, WitnessVerdict } from '../verify.ts';
import { SignedHeadRef } from './head.ts';

const WitnessVerdictRef = builder.objectRef<WitnessVerdict>('AuditWitnessVerdict').implement({
  description: 'The audit log compared with the heads that one agent has saved.',
  fields: (t) => ({
    hostId: t.id({ resolve: ({ host }) => host.id }),
    hostName: t.string({ resolve: ({ host }) => host.name }),
    held: t.exposeInt('held', { description: 'Number of signed heads that the agent has.' }),
    branched: t.exposeInt('branched', {
      description: 'Heads of records that a restored backup no longer has.',
    }),
    newest: t.expose('newest', { type: SignedHeadRef, nullable: true }),
    contradiction: t.expose('contradiction', {
      type: SignedHeadRef,
      nullable: true,
      description: 'The oldest saved head that does not match. The log was changed at this record or before.',
    }),
  }),
});

export const VerificationRef = builder.objectRef<FullVerification>('AuditVerification').implement({
  description:
    'Result of checking the whole audit log: its hash chain, the server’s signed heads, and the heads that connected agents have saved.',
  fields: (t) => ({
    ok: t.exposeBoolean('ok'),
    checked: t.exposeInt('checked', { description: 'Number of valid records.' }),
    head: t.field({
      type: builder.objectRef<{ seq: number; hash: string }>('AuditHead').implement({
        description: 'The last record of the audit log that was checked.',
        fields: (f) => ({ seq: f.exposeInt('seq'), hash: f.exposeString('hash') }),
      }),
      nullable: true,
      resolve: ({ head }) => head,
    }),
    fault: t.field({
      type: builder.objectRef<{ seq: number; message: string }>('AuditFault').implement({
        description:
          'The first invalid record. Errors in the chain come first, then signed heads, then agents’ heads.',
        fields: (f) => ({ seq: f.exposeInt('seq'), message: f.exposeString('message') }),
      }),
      nullable: true,
      resolve: ({ fault }) => fault,
    }),
    signedHeads: t.exposeInt('signedHeads', {
      description: 'Number of the server’s own signed heads that were checked.',
    }),
    witnesses: t.expose('witnesses', {
      type: [WitnessVerdictRef],
      description: 'The connected agents that answered. Empty for a key limited to clusters.',
    }),
  }),
});
