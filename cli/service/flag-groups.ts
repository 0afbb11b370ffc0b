// All flags of `docker service create` and `docker service update` that change the spec.
import { environmentFlags } from './environment.ts';
import type { Flag, FlagGroup } from './flag.ts';
import { containerFlags, dnsFlags } from './flags-container.ts';
import { healthFlags, logFlags } from './flags-health.ts';
import { labelFlags, networkFlags } from './flags-network.ts';
import { restartFlags, updateFlags } from './flags-policy.ts';
import { replicaFlags } from './flags-replicas.ts';
import { resourceFlags } from './flags-resources.ts';

const groups: readonly FlagGroup[] = [
  { title: 'Tasks:', flags: [...replicaFlags, ...labelFlags] },
  { title: 'Environment:', flags: environmentFlags },
  { title: 'Container:', flags: containerFlags },
  { title: 'Network:', flags: [...networkFlags, ...dnsFlags] },
  { title: 'Resources:', flags: resourceFlags },
  { title: 'Health and logs:', flags: [...healthFlags, ...logFlags] },
  { title: 'Restarts and updates:', flags: [...restartFlags, ...updateFlags] },
];

export const getFlagGroups = (commandName: 'create' | 'update'): FlagGroup[] =>
  groups.map(({ title, flags }) => ({
    title,
    flags: flags.filter(({ onlyFor = commandName }) => onlyFor === commandName),
  }));

export const getServiceFlags = (commandName: 'create' | 'update'): Flag[] =>
  getFlagGroups(commandName).flatMap(({ flags }) => flags);
