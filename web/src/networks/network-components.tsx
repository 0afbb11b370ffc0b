// Components shared by the network list and the network page.
import { type NetworkPartsFragment, RemoveNetworkDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionButton } from '../actions/action-button.tsx';
import { useRequest } from '../live/live.tsx';
import { toObjectPlace } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';

export type NetworkSummary = NetworkPartsFragment;

const traitDescriptions = {
  ingress: 'Carries the published ports of services',
  encrypted: 'Encrypted between hosts. Hosts without ESP in their kernel drop its packets',
  attachable: 'Containers outside the swarm can join',
  internal: 'No way out of the network',
  ipv6: 'Containers have IPv6 addresses',
} as const;

export const getNetworkTraitNames = (network: NetworkSummary): string[] =>
  (Object.keys(traitDescriptions) as (keyof typeof traitDescriptions)[])
    .filter((trait) => network[trait])
    .map((trait) => (trait === 'ipv6' ? 'IPv6' : trait));

export const NetworkTraits = ({ network }: { network: NetworkSummary }) => (
  <span className="tags">
    {(Object.keys(traitDescriptions) as (keyof typeof traitDescriptions)[])
      .filter((trait) => network[trait])
      .map((trait) => (
        <span key={trait} className="tag" title={traitDescriptions[trait]}>
          {trait === 'ipv6' ? 'IPv6' : trait}
        </span>
      ))}
  </span>
);

/**
 * Returns why the network cannot be removed, as far as the loaded data shows. The dialog's dry run checks the
 * rest.
 */
const findRemovalBlocker = ({ ingress, services }: NetworkSummary): string | null => {
  if (ingress) return 'The swarm needs it for published ports';
  return services.length > 0 ? `In use by ${services.map(({ name }) => name).join(', ')}` : null;
};

export const RemoveNetworkButton = ({ network }: { network: NetworkSummary }) => {
  const disabledReason =
    usePermission()('network:write', toObjectPlace(network)) ?? findRemovalBlocker(network);
  const action = createAction(
    useRequest(),
    RemoveNetworkDocument,
    { cluster: network.cluster.id, network: network.id },
    {
      title: 'Remove',
      subject: `the network ${network.name}`,
      meaning: 'It disappears from all hosts of the swarm.',
      confirm: network.name,
    },
  );
  return <ActionButton action={action} label={`Remove ${network.name}`} disabledReason={disabledReason} />;
};
