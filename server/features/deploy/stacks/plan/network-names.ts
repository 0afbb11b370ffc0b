// Checks the DNS names of a stack's services on networks that other stacks use. Docker lets any number of services
// have one name, and splits the requests among them.

import { formatNames } from '../../../../../shared/format-names.ts';
import { groupBy } from '../../../../../shared/group-by.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { hasArbitraryTemplate, hasTemplate } from '../../../../../shared/spec-policy/templates.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import type { Diagnostic } from '../../../../../stack-file/value.ts';
import { getStackName } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import { hiddenServiceName } from '../../../../swarm/clusters/object-rules/visible-names.ts';
import { readServiceOptions } from '../../../../swarm/services/options.ts';
import { listNetworkAliases, type Service } from '../../../../swarm/services/swarm-service.ts';
import { getStackLabel, type StackState } from '../stack-state.ts';

type NamedService = Pick<Service, 'name' | 'hostname' | 'networks' | 'aliases'>;
type SharedNetwork = { id: string; name: string; others: Service[] };

/** The engine also registers a container's hostname (moby, `buildEndpointDNSNames`). DNS ignores letter case. */
const listNames = ({ name, hostname, networks, aliases }: NamedService, network: SharedNetwork): string[] => {
  const isTarget = (target: string): boolean => target === network.id || target === network.name;
  if (!networks.some(isTarget)) return [];
  const own = aliases.filter((alias) => isTarget(alias.network)).map((alias) => alias.name);
  const names = [name, ...own, ...(hostname ? [hostname] : [])];
  return [...new Set(names.map((text) => (hasTemplate(text) ? text : text.toLowerCase())))];
};

const toNamedService = (name: string, spec: ServiceSpec): NamedService => ({
  name,
  aliases: listNetworkAliases(spec),
  ...readServiceOptions(spec, 'hostname', 'networks'),
});

/** Lists the networks that the stack does not own, or that a service outside of it has joined. */
export const listSharedNetworks = (
  stack: string,
  { networks }: Pick<StackState, 'networks'>,
  allServices: readonly Service[],
): SharedNetwork[] => {
  const attachments = allServices
    .filter((service) => getStackName(service) !== stack)
    .flatMap((service) => service.networks.map((id) => ({ id, service })));
  const byNetwork = groupBy(attachments, ({ id }) => id);
  return networks
    .filter((network) => byNetwork.has(network.id) || getStackLabel(network) !== stack)
    .map(({ id, name }) => ({ id, name, others: (byNetwork.get(id) ?? []).map(({ service }) => service) }));
};

/** Docker resolves `tasks.NAME` to the tasks of a service. */
export const canBeForeignName = (text: string, hasForeignPrefix: (name: string) => boolean): boolean =>
  hasArbitraryTemplate(text) || hasForeignPrefix(text.replace(/^tasks\./i, ''));

/**
 * Returns why a caller who is limited to stacks may not give the service its names. A name that it has now may stay.
 * @param before the running service, or null.
 */
export const findForeignNameProblems = (
  { name, spec }: { name: string; spec: ServiceSpec },
  before: NamedService | null,
  networks: readonly SharedNetwork[],
  hasForeignPrefix: (name: string) => boolean,
): string[] => {
  const desired = toNamedService(name, spec);
  const isForeign = (text: string): boolean =>
    text !== name.toLowerCase() && canBeForeignName(text, hasForeignPrefix);
  return networks.flatMap((network) =>
    listNames(desired, network)
      .filter((text) => isForeign(text) && !(before && listNames(before, network).includes(text)))
      .map(
        (text) =>
          `${name} cannot have the name ${text} on the network ${network.name}, because it could receive the requests for another stack; choose another alias or hostname`,
      ),
  );
};

/** @param isVisible whether the caller may learn the name of a service. */
export const warnOfSharedNames = (
  stack: Stack,
  networks: readonly SharedNetwork[],
  isVisible: (service: Service) => boolean,
): Diagnostic[] => {
  const services = stack.services.map((service) => ({
    ...service,
    named: toNamedService(service.name, service.spec),
  }));
  const joined = new Set(services.flatMap(({ named }) => named.networks));
  return networks
    .filter((network) => joined.has(network.name))
    .flatMap((network) => {
      const uses = network.others.flatMap((other) =>
        listNames(other, network).map((text) => ({ text, other })),
      );
      const usesByName = groupBy(uses, ({ text }) => text);
      return services.flatMap(({ key, name, place, named }) =>
        listNames(named, network).flatMap((text): Diagnostic[] => {
          const others = hasTemplate(text) ? [] : (usesByName.get(text) ?? []);
          if (others.length === 0) return [];
          const names = [
            ...new Set(others.map(({ other }) => (isVisible(other) ? other.name : hiddenServiceName))),
          ];
          const remedy = text === name.toLowerCase() ? 'rename one of them' : `call it ${name} instead`;
          const message = `${name} shares the name ${text} on the network ${network.name} with ${formatNames(names, 3)}, so requests to ${text} can reach either; ${remedy}`;
          return [{ ...place, path: `services.${key}.networks`, message }];
        }),
      );
    });
};
