// Adds the settings of a line that joins to its enrolment.
import { builder } from '../../../../graphql/builder.ts';
import { type JoinLineSettings, parseJoinSettings } from '../../../../hosts/join-lines.ts';
import { EnrolmentRef } from '../../../../hosts/schema/enrolment.ts';
import { ClusterRef } from '../../../../swarm/clusters/schema/cluster.ts';
import { AvailabilityEnum } from '../../../../swarm/nodes/schema/enums.ts';
import { LabelRef } from '../../../../swarm/nodes/schema/node.ts';

const EnrolmentJoinRef = builder.objectRef<JoinLineSettings>('EnrolmentJoin').implement({
  description: 'How an install command joins its hosts. They always become workers.',
  fields: (t) => ({
    cluster: t.field({
      type: ClusterRef,
      nullable: true,
      description: 'After a rebuild, the new cluster. Null if it was forgotten.',
      resolve: ({ clusterId }, _, { clusters }) => clusters.find(clusterId),
    }),
    labels: t.expose('labels', { type: [LabelRef] }),
    availability: t.expose('availability', { type: AvailabilityEnum }),
    ephemeralMinutes: t.exposeInt('ephemeralMinutes', {
      nullable: true,
      description: 'How long a host may be gone before Skep removes it. Null if the hosts are not ephemeral.',
    }),
  }),
});

builder.objectField(EnrolmentRef, 'join', (t) =>
  t.field({
    type: EnrolmentJoinRef,
    nullable: true,
    description: 'Null if it only enrols hosts.',
    resolve: parseJoinSettings,
  }),
);
