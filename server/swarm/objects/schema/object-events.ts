// Subscriptions for networks, secrets and configs that were added, removed or relabelled.

import { toLabelList } from '../../../../shared/labels.ts';
import { builder, deprecateId } from '../../../graphql/builder.ts';
import {
  addChangeSubscription,
  type ChangeEvent,
  ChangeEventRef,
} from '../../../operations/schema/events.ts';
import { LabelRef } from '../../nodes/schema/node.ts';
import type { ObjectKind, ObjectSnapshot } from '../object.ts';

const addObjectSubscription = (name: 'Network' | 'Secret' | 'Config', description: string): void => {
  const noun = name.toLowerCase();
  const topic = name.toUpperCase() as ObjectKind;
  const EventType = builder.objectRef<ChangeEvent & { of: ObjectSnapshot }>(`${name}Event`).implement({
    interfaces: [ChangeEventRef],
    description,
    fields: (t) => ({
      id: t.id({ ...deprecateId(`${noun}Id`), resolve: ({ of }) => of.id }),
      [`${noun}Id`]: t.id({ resolve: ({ of }) => of.id }),
      name: t.string({ resolve: ({ of }) => of.name }),
      clusterId: t.id({ resolve: ({ of }) => of.clusterId }),
      labels: t.field({
        type: [LabelRef],
        description: 'Labels at that time.',
        resolve: ({ of }) => toLabelList(of.labels as Record<string, string>),
      }),
    }),
  });
  addChangeSubscription(`${noun}Changed`, {
    type: EventType,
    topic,
    permission: 'cluster:read',
    description: `Sends every ${noun} that was added, removed or changed, in one cluster or all that you can see. Changes made with other tools are recorded as EXTERNAL.`,
    args: (arg) => ({ cluster: arg.id() }),
    matches: (snapshot, { cluster }) => cluster == null || snapshot.clusterId === cluster,
  });
};

addObjectSubscription('Network', 'A change of a swarm network. For its services, query `networks`.');
addObjectSubscription('Secret', 'A change of a secret. Does not include the value.');
addObjectSubscription('Config', 'A change of a config. Does not include the value.');
