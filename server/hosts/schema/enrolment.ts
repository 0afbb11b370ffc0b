// The GraphQL type for enrolments.
import { createdByFieldOptions } from '../../access/schema/created-by.ts';
import { builder } from '../../graphql/builder.ts';
import type { Enrolment } from '../enrolments.ts';
import { EnrolmentStateEnum } from './enums.ts';
import { HostRef } from './host.ts';

export const EnrolmentRef = builder.objectRef<Enrolment>('Enrolment').implement({
  description: 'A secret with an expiry, which agents use to register. It is shown once, when you create it.',
  fields: (t) => ({
    id: t.exposeID('id'),
    hostName: t.exposeString('hostName', {
      nullable: true,
      description: 'Name that the host will get. Null: its hostname.',
    }),
    createdAt: t.expose('createdAt', { type: 'DateTime' }),
    createdBy: t.field(createdByFieldOptions),
    state: t.field({
      type: EnrolmentStateEnum,
      resolve: (enrolment, _, { enrolments }) => enrolments.getState(enrolment),
    }),
    revokedAt: t.expose('revokedAt', { type: 'DateTime', nullable: true }),
    expiresAt: t.expose('expiresAt', { type: 'DateTime' }),
    hostsLeft: t.int({
      description: 'How many more hosts can use it until it expires. 0 if it is revoked.',
      resolve: ({ hostsLeft, usedAt, revokedAt }) => (usedAt === null && revokedAt === null ? hostsLeft : 0),
    }),
    usedAt: t.expose('usedAt', {
      type: 'DateTime',
      nullable: true,
      description: 'When the last allowed host used it. Null if it was not used up.',
    }),
    host: t.field({
      type: HostRef,
      nullable: true,
      description: 'The host that used it last.',
      resolve: ({ hostId }, _, { hosts }) => (hostId === null ? null : hosts.find(hostId)),
    }),
    hosts: t.field({
      type: [HostRef],
      description: 'The hosts that it added, sorted by name. Forgotten hosts are only in the audit log.',
      resolve: (enrolment, _, { enrolments }) => enrolments.listHosts(enrolment),
    }),
  }),
});
