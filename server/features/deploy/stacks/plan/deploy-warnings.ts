// Warns about what Docker does silently when parts of a stack already exist: networks keep their
// original settings, relative bind mounts move, and a service without a replica count is scaled to 1. See
// https://github.com/moby/moby/issues/37523 and docker/cli issue 2235.

import { isDeepStrictEqual } from 'node:util';
import type { Network } from '../../../../../protocol/results/networks.ts';
import { isObject } from '../../../../../shared/json.ts';
import type { NetworkSpec, ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import type { Diagnostic } from '../../../../../stack-file/value.ts';
import { satisfiesSubnet } from '../../../../platform/subnet.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import { indexByName } from '../by-name.ts';
import { getStackLabel, type StackState } from '../stack-state.ts';
import { describeMovedBind } from './moved-binds.ts';

const findChangedNetworkFields = (spec: NetworkSpec, found: Network): string[] => {
  const isEncrypted = isObject(spec.Options) && 'encrypted' in spec.Options;
  const subnets = (spec.IPAM?.Config ?? []).map((item) => String(item.Subnet));
  const fields: [name: string, isSame: boolean][] = [
    ['attachable', (spec.Attachable ?? false) === found.attachable],
    ['internal', (spec.Internal ?? false) === found.internal],
    ['driver', found.driver === '' || spec.Driver === found.driver],
    ['encrypted', isEncrypted === found.encrypted],
    ['subnet', subnets.every((subnet) => found.subnets.some((item) => satisfiesSubnet(subnet, item.subnet)))],
  ];
  return fields.filter(([, isSame]) => !isSame).map(([name]) => name);
};

/** Returns the source of each bind mount, by target. */
const getBindSources = (spec: ServiceSpec): Map<string, string> =>
  new Map(
    (spec.TaskTemplate?.ContainerSpec?.Mounts ?? [])
      .filter(({ Type }) => Type === 'bind')
      .map(({ Target, Source }) => [Target ?? '', Source ?? '']),
  );

export const collectDeployWarnings = async (stack: Stack, current: StackState): Promise<Diagnostic[]> => {
  const [networks, services] = [indexByName(current.networks), indexByName(current.services)];
  const networkWarnings = stack.networks.flatMap((network) => {
    const found = networks.get(network.name);
    const fields =
      found && getStackLabel(found) === stack.name ? findChangedNetworkFields(network.spec, found) : [];
    const message = `the network ${network.name} exists, and docker does not change it (${fields.join(', ')}); to get another one, set name:`;
    return fields.length > 0 ? [{ ...network.place, path: `networks.${network.key}`, message }] : [];
  });
  const replicaWarnings = await mapInSlices(stack.services, ({ key, name, spec, place }) => {
    const found = services.get(name)?.spec ?? {};
    const replicas = Number(found.Mode?.Replicated?.Replicas ?? 1);
    const isUnset = isObject(spec.Mode) && isDeepStrictEqual(spec.Mode.Replicated, {});
    const path = `services.${key}.deploy.replicas`;
    const message = `is not set, so docker scales ${name} from ${replicas} to 1; to keep them, write replicas: ${replicas}`;
    return isUnset && replicas !== 1 ? [{ ...place, path, message }] : [];
  });
  const bindWarnings = await mapInSlices(
    stack.services,
    ({ key, name, relativeBinds = [], volumesPlace }) => {
      const sources = getBindSources(services.get(name)?.spec ?? {});
      return relativeBinds.flatMap((bind) => {
        const current = sources.get(bind.target);
        const message = current && describeMovedBind(bind, current);
        return message ? [{ ...volumesPlace, path: `services.${key}.volumes`, message }] : [];
      });
    },
  );
  return [...networkWarnings, ...replicaWarnings.flat(), ...bindWarnings.flat()];
};
