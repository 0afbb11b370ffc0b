// The subscription to host changes.

import { builder } from '../../graphql/builder.ts';
import { addChangeSubscription, type ChangeEvent, ChangeEventRef } from '../../operations/schema/events.ts';
import type { HostScalars } from '../host.ts';
import { HostStatusEnum } from './enums.ts';
import { HostFilter, matchesHostFilter } from './filter.ts';
import { HostRef } from './host.ts';

const HostEvent = builder
  .objectRef<ChangeEvent & { subjectId: string; of: HostScalars }>('HostEvent')
  .implement({
    description: 'A host was enrolled, changed or forgotten.',
    interfaces: [ChangeEventRef],
    fields: (t) => ({
      hostId: t.exposeID('subjectId'),
      name: t.string({ resolve: ({ of }) => of.name }),
      hostname: t.string({ nullable: true, resolve: ({ of }) => of.hostname }),
      status: t.field({
        type: HostStatusEnum,
        description: 'The status at that time.',
        resolve: ({ of }) => of.status,
      }),
      host: t.field({
        type: HostRef,
        nullable: true,
        description: 'The host as it is now. Null if forgotten.',
        resolve: ({ subjectId }, _, { hosts }) => hosts.find(subjectId),
      }),
    }),
  });

addChangeSubscription('hostChanged', {
  type: HostEvent,
  topic: 'HOST',
  permission: 'host:read',
  description: 'Sends every change of a host.',
  args: (arg) => ({ filter: arg({ type: HostFilter }) }),
  matches: (host, { filter }) => matchesHostFilter(filter, host),
});
