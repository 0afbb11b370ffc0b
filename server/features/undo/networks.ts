// A network that was created or removed.
import type { Network } from '../../../protocol/results/networks.ts';
import type { StoredEvent } from '../../platform/events/event.ts';
import type { Recorded } from './recorded.ts';
import type { Restoring } from './restore.ts';

/** @param events of the network, newest first: for one that was removed by an earlier version, which kept less. */
export const restoreNetwork = (
  { id, name, clusterId, operations }: Recorded,
  events: readonly StoredEvent[],
): Restoring => {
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
  const [last] = events;
  const kept = operations.at(-1)?.plan as { before?: Network } | null | undefined;
  const before = kept?.before ?? ((last?.before ?? last?.after) as Network | undefined);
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
          labels: Object.entries(labels).map(([key, value]) => ({ key, value })),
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
