// The NodeHealth type and its enums.
import { capitalize } from '../../../../shared/wording.ts';
import { builder, toEnumValues } from '../../../graphql/builder.ts';
import { projectionFields } from '../../../graphql/projection.ts';
import {
  type HealthCause,
  healthCauses,
  healthStates,
  type NodeHealth,
  summarizeHealth,
} from '../../clusters/health/node-health.ts';

export const HealthStateEnum = builder.enumType('HealthState', {
  description: 'Whether a node works.',
  values: toEnumValues(healthStates),
});

const HealthCauseEnum = builder.enumType('HealthCause', {
  description: 'Why a node is not healthy.',
  values: toEnumValues(
    Object.fromEntries(
      Object.entries(healthCauses).map(([cause, clause]) => [cause, `${capitalize(clause)}.`]),
    ) as Record<HealthCause, string>,
  ),
});

export const NodeHealthRef = builder.objectRef<NodeHealth & { name: string }>('NodeHealth').implement({
  description: 'Skep’s diagnosis of a node, from what the managers list and what its agent reports.',
  ...projectionFields({ itself: ['state', 'cause', 'since', 'summary'] }),
  fields: (t) => ({
    state: t.expose('state', { type: HealthStateEnum }),
    cause: t.expose('cause', {
      type: HealthCauseEnum,
      nullable: true,
      description: 'Null if it is healthy.',
    }),
    since: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'When Skep noticed this state. Null if the node has had it since Skep first saw it.',
      resolve: ({ since }) => (since ? new Date(since) : null),
    }),
    summary: t.string({
      description:
        'For example `web-2 is down: its engine waits for the unlock key.` `problems` has the next step.',
      resolve: (health) => summarizeHealth(health.name, health),
    }),
  }),
});
