// The query that lists the periods in which nodes were down.

import { builder, keysetArgs, toEnumValues, withPermission } from '../../../graphql/builder.ts';
import { nodeFilterField } from '../../../graphql/node-filter.ts';
import { listMachineIds, machinesDescription } from '../../nodes/schema/find-machines.ts';
import { getDurationMs, type Outage, outageCauses, outageEndReasons } from '../period.ts';
import { summarizeOutage } from '../summary.ts';
import { listVisibleClusterIds, paginatePeriods, periodFilterDescriptions } from './periods.ts';

const OutageCauseEnum = builder.enumType('OutageCause', {
  description: 'Why a node went down.',
  values: toEnumValues(outageCauses),
});
const OutageEndReasonEnum = builder.enumType('OutageEndReason', {
  description: 'How an outage ended.',
  values: toEnumValues(outageEndReasons),
});

const OutageRef = builder.objectRef<Outage>('Outage').implement({
  description:
    'A period in which a node was down. A leave, a decommission, a restart during a maintenance and an election are none.',
  fields: (t) => ({
    id: t.exposeID('id'),
    clusterId: t.exposeID('clusterId'),
    nodeId: t.exposeID('nodeId'),
    hostId: t.exposeID('hostId', { nullable: true, description: 'Null for a node without an agent.' }),
    machineName: t.exposeString('machineName', { description: 'The node’s hostname at the time.' }),
    startedAt: t.expose('startedAt', {
      type: 'DateTime',
      description: 'When its agent or the managers first missed it.',
    }),
    endedAt: t.expose('endedAt', { type: 'DateTime', nullable: true, description: 'Null while it lasts.' }),
    durationSeconds: t.int({
      description: 'Until now, while it lasts.',
      resolve: (outage, _, { clock }) => Math.round(getDurationMs(outage, clock.now()) / 1_000),
    }),
    isStartExact: t.exposeBoolean('isStartExact', {
      description:
        'False unless its agent reported the moment. It may have begun before `startedAt` then, as when only missing heartbeats revealed it.',
    }),
    isEndExact: t.exposeBoolean('isEndExact', {
      description: 'False if it ended while Skep could not see the node. `endedAt` is an estimate then.',
    }),
    cause: t.expose('cause', { type: OutageCauseEnum }),
    endReason: t.expose('endReason', {
      type: OutageEndReasonEnum,
      nullable: true,
      description: 'Null while it lasts.',
    }),
    summary: t.string({
      description: 'For example `web-2 was down for 25 s: its engine did not respond.`',
      resolve: (outage, _, { clock, hosts }) =>
        summarizeOutage(outage, clock.now(), hosts.find(outage.hostId ?? '')?.name),
    }),
  }),
});
const OutageConnection = builder.connectionObject({ type: OutageRef, name: 'OutageConnection' });

const OutageFilter = builder.inputType('OutageFilter', {
  description: 'Selects outages. All fields must match.',
  fields: (t) => ({
    cluster: t.id({ description: periodFilterDescriptions.cluster }),
    node: t.field(nodeFilterField),
    machines: t.stringList({ description: machinesDescription }),
    since: t.field({ type: 'DateTime', description: periodFilterDescriptions.since }),
    until: t.field({ type: 'DateTime', description: periodFilterDescriptions.until }),
    ongoing: t.boolean({ description: 'True for those that last, false for those that have ended.' }),
  }),
});

builder.queryField('outages', (t) =>
  t.field({
    type: OutageConnection,
    ...withPermission(
      'cluster:read',
      'When nodes were down and why, newest first. Outages are kept for 13 months, and can be missing during `observationGaps`. `first` or `last`: 0 to 100, default 50.',
    ),
    extensions: { cost: 200 },
    args: { filter: t.arg({ type: OutageFilter }), ...keysetArgs(t.arg) },
    resolve: async (_, { filter, ...page }, context) => {
      const { ongoing, cluster } = filter ?? {};
      const ids = await listMachineIds(context, filter ?? {}, listVisibleClusterIds(context, cluster));
      const conditions = {
        ...(ids && { nodeId: { in: ids } }),
        ...(ongoing != null && { endedAt: ongoing ? null : { not: null } }),
      };
      return paginatePeriods(
        context,
        filter ?? {},
        page,
        async ({ where, ...query }) =>
          (await context.db.read.outage.findMany({
            ...query,
            where: { ...where, ...conditions },
          })) as Outage[],
      );
    },
  }),
);
