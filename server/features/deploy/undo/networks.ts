// Plans the undo of a network's creation or removal.
import type { Network } from '../../../../protocol/results/networks.ts';
import { toLabelList } from '../../../../shared/labels.ts';
import type { StoredEvent } from '../../../platform/events/event.ts';
import type { ChangedObject } from './changed-objects.ts';
import type { UndoSteps } from './undo-steps.ts';

/**
 * @param events the network's events, newest first. They are needed if an older Skep removed the network and
 * did not store it in the plan.
 */
export const planNetworkUndo = (
  { id, name, clusterId, operations }: ChangedObject,
  events: readonly StoredEvent[],
): UndoSteps => {
  const common = { kind: 'NETWORK' as const, things: [{ id, name }] };
  const wasRemoved = operations.at(-1)?.action === 'removeNetwork';
  const wasCreated = operations[0]?.action === 'createNetwork';
  if (wasRemoved && wasCreated) return { restores: [], left: [`${name} was created and removed`], since: [] };
  if (wasCreated)
    return {
      restores: [
        {
          ...common,
          mutation: 'removeNetwork',
          input: { cluster: clusterId, network: id },
          text: `the network ${name} is removed`,
        },
      ],
      left: [],
      since: [],
    };
  const [latestEvent] = events;
  const storedPlan = operations.at(-1)?.plan as { before?: Network } | null | undefined;
  const before = storedPlan?.before ?? ((latestEvent?.before ?? latestEvent?.after) as Network | undefined);
  if (!before)
    return {
      restores: [],
      left: [`what the network ${name} was made of is no longer known: create it again`],
      since: [],
    };
  const { attachable, encrypted, internal, ipv6, subnets, labels, optionNames } = before;
  return {
    restores: [
      {
        ...common,
        mutation: 'createNetwork',
        input: {
          cluster: clusterId,
          name,
          attachable,
          encrypted,
          internal,
          ipv6,
          subnets,
          labels: toLabelList(labels),
        },
        text: `the network ${name} is there again, with a new id`,
      },
    ],
    left: optionNames
      ? [
          `values of driver options of ${name} are not stored (${optionNames.join(', ')}): to have them, create it with skep network create`,
        ]
      : [],
    since: [],
  };
};
