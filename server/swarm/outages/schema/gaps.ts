// The query that lists the periods in which Skep could not see a cluster.
import { builder, keysetArgs, toEnumValues, withPermission } from '../../../graphql/builder.ts';
import { gapCauses, getDurationMs, isRecovered, type ObservationGap } from '../period.ts';
import { summarizeGap } from '../summary.ts';
import { paginatePeriods, periodFilterDescriptions } from './periods.ts';

const GapCauseEnum = builder.enumType('ObservationGapCause', {
  description: 'Why Skep could not see a cluster.',
  values: toEnumValues(gapCauses),
});

const GapRef = builder.objectRef<ObservationGap>('ObservationGap').implement({
  description:
    'A period in which Skep could not see a cluster. An outage or a change that was over before its end can be missing from the history.',
  fields: (t) => ({
    id: t.exposeID('id'),
    clusterId: t.exposeID('clusterId'),
    startedAt: t.expose('startedAt', {
      type: 'DateTime',
      description: 'When Skep last saw the cluster. Up to 30 seconds too early if the server was killed.',
    }),
    endedAt: t.expose('endedAt', { type: 'DateTime', nullable: true, description: 'Null while it lasts.' }),
    durationSeconds: t.int({
      description: 'Until now, while it lasts.',
      resolve: (gap, _, { clock }) => Math.round(getDurationMs(gap, clock.now()) / 1_000),
    }),
    cause: t.expose('cause', { type: GapCauseEnum }),
    recoveredSince: t.expose('recoveredSince', {
      type: 'DateTime',
      nullable: true,
      description:
        'Skep read Docker’s events from this time to the end of the gap afterwards. Null if it read none.',
    }),
    isRecovered: t.boolean({
      description:
        'Whether Skep read Docker’s events of the whole gap afterwards, and each said what changed. Those of labels do not.',
      resolve: isRecovered,
    }),
    summary: t.string({
      description: 'For example `Skep could not see prod for 3 min: the server was down.`',
      resolve: (gap, _, { clock }) => summarizeGap(gap, clock.now()),
    }),
  }),
});
const GapConnection = builder.connectionObject({ type: GapRef, name: 'ObservationGapConnection' });

const GapFilter = builder.inputType('ObservationGapFilter', {
  description: 'Selects gaps. All fields must match.',
  fields: (t) => ({
    cluster: t.id({ description: periodFilterDescriptions.cluster }),
    since: t.field({ type: 'DateTime', description: periodFilterDescriptions.since }),
    until: t.field({ type: 'DateTime', description: periodFilterDescriptions.until }),
  }),
});

builder.queryField('observationGaps', (t) =>
  t.field({
    type: GapConnection,
    ...withPermission(
      'cluster:read',
      'When Skep could not see a cluster and why, newest first. Gaps are kept for 13 months. `first` or `last`: 0 to 100, default 50.',
    ),
    extensions: { cost: 200 },
    args: { filter: t.arg({ type: GapFilter }), ...keysetArgs(t.arg) },
    resolve: (_, { filter, ...page }, context) =>
      paginatePeriods(
        context,
        filter ?? {},
        page,
        async (query) => (await context.db.read.observationGap.findMany(query)) as ObservationGap[],
      ),
  }),
);
