// The live feeds of networks, secrets and configs: what came, went or got other labels.

import { builder } from '../../../graphql/builder.ts';
import {
  addChangeSubscription,
  type ChangeEvent,
  ChangeEventRef,
} from '../../../operations/schema/events.ts';
import { LabelRef, toLabelList } from '../../nodes/schema/node.ts';
import type { ObjectKind, ObjectSnapshot } from '../object.ts';

const feed = (name: 'Network' | 'Secret' | 'Config', description: string): void => {
  const word = name.toLowerCase();
  const topic = name.toUpperCase() as ObjectKind;
  const EventType = builder.objectRef<ChangeEvent & { of: ObjectSnapshot }>(`${name}Event`).implement({
    interfaces: [ChangeEventRef],
    description,
    fields: (t) => ({
      id: t.id({ description: `Id of the ${word}.`, resolve: ({ of }) => of.id }),
      name: t.string({ resolve: ({ of }) => of.name }),
      clusterId: t.id({ resolve: ({ of }) => of.clusterId }),
      labels: t.field({
        type: [LabelRef],
        description: 'Labels at that time.',
        resolve: ({ of }) => toLabelList(of.labels as Record<string, string>),
      }),
    }),
  });
  addChangeSubscription(`${word}Changed`, {
    type: EventType,
    topic,
    permission: 'cluster:read',
    description: `Sends every ${word} that was added, removed or changed, in one cluster or all that you can see. Changes made with other tools are recorded as EXTERNAL.`,
    args: (arg) => ({ cluster: arg.id() }),
    matches: (told, { cluster }) => cluster == null || told.clusterId === cluster,
  });
};

feed('Network', 'A change of a swarm network. For its services, query `networks`.');
feed('Secret', 'A change of a secret. Does not include the value.');
feed('Config', 'A change of a config. Does not include the value.');
