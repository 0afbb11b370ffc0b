// Builds the content of a stack's version. Its specs refer to networks by name, because ids change when a
// network is created again.
import type { Network } from '../../../../protocol/results/networks.ts';
import type { Json } from '../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { isPredefinedNetwork, omitEmpty } from '../../../../stack-file/conversion.ts';
import type { Target } from '../../../operations/operation.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { VersionContent, VersionService } from '../../../swarm/versions/version.ts';
import { indexByName } from './by-name.ts';
import { isServiceStep, type StackStep } from './plan/step.ts';
import { listReferences, type ReferenceKind } from './references.ts';
import { createNetworkNameResolver, getStackLabel, type StackState } from './stack-state.ts';

export const withNetworkNames = (spec: ServiceSpec, networkName: (target: string) => string): Json => {
  const Networks = (spec.TaskTemplate?.Networks ?? []).map((network) => ({
    ...network,
    Target: networkName(String(network.Target)),
  }));
  return Networks.length > 0 ? { ...spec, TaskTemplate: { ...Object(spec.TaskTemplate), Networks } } : spec;
};

/** Returns null if the network has driver options, whose values agents do not report. */
const toNetworkSpec = (network: Network): Json | null =>
  network.optionNames?.some((name) => !name.endsWith('vxlanid_list'))
    ? null
    : omitEmpty({
        Driver: network.driver || 'overlay',
        Options: network.encrypted ? { encrypted: '' } : undefined,
        Internal: network.internal,
        Attachable: network.attachable,
        EnableIPv6: network.ipv6,
        Labels: network.labels,
      });

/**
 * Returns the services with the objects that they use.
 * @param known contents that may have the specs and data of these objects, most reliable first.
 */
const toContent = (
  stack: string,
  services: VersionService[],
  current: StackState,
  known: readonly (VersionContent | null)[],
): VersionContent => {
  const contents = known.flatMap((content) => content ?? []);
  const references = services.flatMap(({ spec }) => listReferences(spec));
  const listNames = (kind: ReferenceKind, more: readonly { name: string }[] = []): string[] => [
    ...new Set([...references.filter((item) => item.kind === kind), ...more].map(({ name }) => name)),
  ];
  const [networks, secrets, configs] = [
    indexByName(current.networks),
    indexByName(current.secrets),
    indexByName(current.configs),
  ];
  const ownNetworks = current.networks.filter((network) => getStackLabel(network) === stack);
  const knownNetworks = indexByName(
    contents.flatMap((content) => content.networks).filter(({ spec }) => spec),
  );
  const knownConfigs = contents.flatMap((content) => content.configs).filter(({ data }) => data !== null);
  return {
    services,
    networks: listNames('NETWORK', ownNetworks)
      .filter((name) => !isPredefinedNetwork(name))
      .map((name) => {
        const found = networks.get(name);
        const isForeign = found !== undefined && getStackLabel(found) !== stack;
        const spec = isForeign
          ? null
          : (knownNetworks.get(name)?.spec ?? (found ? toNetworkSpec(found) : null));
        return { name, id: found?.id ?? null, spec };
      }),
    configs: listNames('CONFIG').map((name) => {
      const id = configs.get(name)?.id ?? null;
      // Another id means another config, which can have other data.
      const stored = knownConfigs.find(
        (config) => config.name === name && (config.id ?? id) === (id ?? config.id),
      );
      return { name, id, spec: stored?.spec ?? null, data: stored?.data ?? null };
    }),
    secrets: listNames('SECRET').map((name) => ({ name, id: secrets.get(name)?.id ?? null })),
    source: null,
  };
};

/**
 * Returns the stack as it is now.
 * @param replacements gives services another spec, or with null leaves them out.
 */
export const toCurrentContent = async (
  stack: string,
  current: StackState,
  newest: VersionContent | null,
  replacements: ReadonlyMap<string, Json | null> = new Map(),
): Promise<VersionContent> => {
  const networkName = createNetworkNameResolver(current);
  const services = await mapInSlices(current.services, ({ id, name, spec }) => {
    const chosen = replacements.has(name) ? replacements.get(name) : spec;
    return chosen ? [{ id, name, spec: withNetworkNames(chosen, networkName) }] : [];
  });
  return toContent(stack, services.flat(), current, [newest]);
};

/**
 * Returns the stack as it is after the steps, including the services that they leave alone.
 * @param declared supplies the source, and the specs and data of networks and configs.
 */
export const toPlannedContent = async (
  stack: string,
  { steps, current }: { steps: readonly StackStep[]; current: StackState },
  declared: VersionContent,
  newest: VersionContent | null,
): Promise<VersionContent> => {
  const [live, networkName] = [indexByName(current.services), createNetworkNameResolver(current)];
  const remaining = steps.filter((step) => isServiceStep(step) && step.does !== 'REMOVE');
  const services = await mapInSlices(remaining, ({ id, name, desired }) => {
    const spec = desired ?? live.get(name)?.spec;
    return spec ? [{ id, name, spec: withNetworkNames(spec, networkName) }] : [];
  });
  const removed = new Set(steps.filter(({ does }) => does === 'REMOVE').map(({ id }) => id));
  const afterwards = { ...current, networks: current.networks.filter(({ id }) => !removed.has(id)) };
  return { ...toContent(stack, services.flat(), afterwards, [declared, newest]), source: declared.source };
};

/**
 * Adds what is known only after the writes.
 * @param engineSpecs the specs that the engine stored differently, for example because it is too old for a field.
 */
export const toResolvedContent = (
  content: VersionContent,
  targets: readonly Target[],
  engineSpecs: ReadonlyMap<string, Json>,
): VersionContent => {
  const ids = new Map(targets.map(({ kind, name, id }) => [`${kind} ${name}`, id]));
  const withIds = <Item extends { name: string; id: string | null }>(kind: string, items: readonly Item[]) =>
    items.map((item) => ({ ...item, id: ids.get(`${kind} ${item.name}`) ?? item.id }));
  return {
    ...content,
    services: withIds('SERVICE', content.services).map((service) => ({
      ...service,
      spec: engineSpecs.get(service.name) ?? service.spec,
    })),
    networks: withIds('NETWORK', content.networks),
    configs: withIds('CONFIG', content.configs),
    secrets: withIds('SECRET', content.secrets),
  };
};
