// The GraphQL type for enrolments.
import { builder } from '../../graphql/builder.ts';
import type { Enrolment } from '../enrolments.ts';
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
    expiresAt: t.expose('expiresAt', { type: 'DateTime' }),
    hostsLeft: t.int({
      description: 'How many more hosts can use it until it expires.',
      resolve: ({ hostsLeft, usedAt }) => (usedAt === null ? hostsLeft : 0),
    }),
    usedAt: t.expose('usedAt', {
      type: 'DateTime',
      nullable: true,
      description: 'When the last allowed host used it. Null if more hosts can.',
    }),
    host: t.field({
      type: HostRef,
      nullable: true,
      description: 'The host that used it last.',
      resolve: ({ hostId }, _, { hosts }) => (hostId === null ? null : hosts.find(hostId)),
    }),
  }),
});
