// Executes the network commands on a manager: list with attached services, create and remove.

import type * as z from 'zod/mini';
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { AttachedService, Network } from '../../protocol/results/networks.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine } from '../engine/engine.ts';
import type { attachedServicesSchema, networksSchema } from '../engine/network-schemas.ts';
import { hasCode } from './failure.ts';
import type { ServiceRules } from './service-rules.ts';
import { readSwarmNetworks } from './swarm-networks.ts';

type EngineNetwork = z.infer<typeof networksSchema>[number];
type EngineService = z.infer<typeof attachedServicesSchema>[number];

/** Lists the swarm's networks, and the networks that each service is attached to. */
export async function readNetworks(
  engine: Engine,
  { withoutServices, withOptions }: CommandBodyOf<'ReadNetworks'>,
): Promise<ResultOf<'ReadNetworks'>> {
  const [networks, services] = await Promise.all([
    readSwarmNetworks(engine),
    withoutServices ? [] : engine.attachedServices(),
  ]);
  return {
    networks: networks.map((network) => ({ ...toNetwork(network), ...(withOptions && toOptions(network)) })),
    services: services.map(toAttachedService),
  };
}

/** POST /networks/create. */
export async function createNetwork(
  engine: Engine,
  body: CommandBodyOf<'CreateNetwork'>,
  rules: ServiceRules,
): Promise<ResultOf<'CreateNetwork'>> {
  // Engines before 25.0 check for a network with the same name only on request.
  const commonFields = { Name: body.name, CheckDuplicate: true };
  if (body.spec != null)
    return {
      networkId: (await engine.createNetwork({ ...rules.checkNetwork(body.spec), ...commonFields })).Id,
    };
  const { Id } = await engine.createNetwork({
    ...commonFields,
    Driver: 'overlay',
    Attachable: body.attachable,
    Internal: body.internal,
    EnableIPv6: body.ipv6,
    Labels: Object.fromEntries(body.labels.map(({ key, value }) => [key, value])),
    Options: body.encrypted ? { encrypted: '' } : {},
    ...(body.subnets.length === 0
      ? {}
      : {
          IPAM: {
            Driver: 'default',
            Config: body.subnets.map(({ subnet, gateway, ipRange }) => ({
              Subnet: subnet,
              ...(gateway == null ? {} : { Gateway: gateway }),
              ...(ipRange == null ? {} : { IPRange: ipRange }),
            })),
          },
        }),
  });
  return { networkId: Id };
}

/** DELETE /networks/{id}. A network that is already gone counts as success. */
export async function removeNetwork(
  engine: Engine,
  body: CommandBodyOf<'RemoveNetwork'>,
): Promise<ResultOf<'RemoveNetwork'>> {
  try {
    await engine.removeNetwork(body.network);
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
    // The engine also reports "not found" when no manager responds.
    const networks = await readSwarmNetworks(engine);
    if (networks.some(({ Id }) => Id === body.network)) throw error;
  }
  return { removed: true };
}

/** `encrypted` is reported as a field, and the swarm assigns the VXLAN ids itself. */
const vxlanOption = 'com.docker.network.driver.overlay.vxlanid_list';
const omittedOptions = ['encrypted', vxlanOption];

function toOptions({ Options, IPAM }: EngineNetwork): Pick<Network, 'driverOptions' | 'ipamDriver'> {
  const { [vxlanOption]: _, ...driverOptions } = Options ?? {};
  return { driverOptions, ipamDriver: IPAM?.Driver ?? '' };
}

function toNetwork(network: EngineNetwork): Network {
  const optionNames = Object.keys({ ...network.Options, ...network.IPAM?.Options }).filter(
    (name) => !omittedOptions.includes(name),
  );
  return {
    id: network.Id,
    name: network.Name,
    driver: network.Driver,
    scope: network.Scope,
    attachable: network.Attachable ?? false,
    encrypted: Object.hasOwn(network.Options ?? {}, 'encrypted'),
    ingress: network.Ingress ?? false,
    internal: network.Internal ?? false,
    ipv6: network.EnableIPv6 ?? false,
    subnets: (network.IPAM?.Config ?? []).map(({ Subnet, Gateway, IPRange }) => ({
      subnet: Subnet ?? '',
      gateway: Gateway || null,
      ipRange: IPRange || null,
    })),
    labels: network.Labels ?? {},
    optionNames: optionNames.length > 0 ? optionNames : undefined,
  };
}

/** The ingress network is not in any spec. A service's attachment to it shows only as a virtual IP. */
function toAttachedService({ ID, Spec, Endpoint }: EngineService): AttachedService {
  const virtualIps = new Map((Endpoint?.VirtualIPs ?? []).map(({ NetworkID, Addr }) => [NetworkID, Addr]));
  const aliases = new Map(
    [...(Spec.Networks ?? []), ...(Spec.TaskTemplate?.Networks ?? [])].map(({ Target, Aliases }) => [
      Target,
      Aliases ?? [],
    ]),
  );
  return {
    id: ID,
    name: Spec.Name,
    mode: Spec.EndpointSpec?.Mode || 'vip',
    networks: [...new Set([...aliases.keys(), ...virtualIps.keys()])].map((id) => ({
      id,
      aliases: aliases.get(id) ?? [],
      // The engine appends the subnet's prefix length.
      virtualIp: virtualIps.get(id)?.replace(/\/\d+$/, '') || null,
    })),
  };
}
