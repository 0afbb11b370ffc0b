// Names the hosts of which a suggested mutation has only the ids.
import { formatNames } from '../../../shared/wording.ts';
import { useHosts } from './use-hosts.ts';

export const HostNames = ({ ids }: { ids: readonly string[] }): string => {
  const { hosts } = useHosts();
  return formatNames(
    ids.map((id) => hosts.find((host) => host.id === id)?.name ?? id),
    'host',
  );
};
