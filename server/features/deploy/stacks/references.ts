// The networks, secrets and configs that a service spec references.
import type { Json } from '../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { isPredefinedNetwork } from '../../../../stack-file/conversion.ts';

export type ReferenceKind = 'NETWORK' | 'SECRET' | 'CONFIG';

/** The ids that a spec stored by the engine references. Labels and other text do not count. */
export const getReferencedIds = (spec: ServiceSpec): string[] =>
  [
    // Services created before API 1.25 have their networks outside the task template.
    ...[...(spec.TaskTemplate?.Networks ?? []), ...(spec.Networks ?? [])].map(({ Target }) => Target),
    ...(spec.TaskTemplate?.ContainerSpec?.Secrets ?? []).map(({ SecretID }) => SecretID),
    ...(spec.TaskTemplate?.ContainerSpec?.Configs ?? []).map(({ ConfigID }) => ConfigID),
  ].map(String);

/** Lists the references of a spec that has the names of its networks. A spec from a stack file has no ids. */
export const listReferences = (
  spec: ServiceSpec,
): { kind: ReferenceKind; name: string; id: string | null }[] => [
  ...(spec.TaskTemplate?.Networks ?? []).map(({ Target }) => ({
    kind: 'NETWORK' as const,
    name: String(Target),
    id: null,
  })),
  ...(['Secret', 'Config'] as const).flatMap((type) =>
    (spec.TaskTemplate?.ContainerSpec?.[`${type}s`] ?? []).map((file) => ({
      kind: type === 'Secret' ? ('SECRET' as const) : ('CONFIG' as const),
      name: String(file[`${type}Name`]),
      id: String(file[`${type}ID`] ?? '') || null,
    })),
  ),
];

/**
 * Pins each reference of a spec from a stack file to an id. Agents and engines try a reference as an id first, so a
 * name could lead to another object than the one that the plan checked.
 */
export const withReferenceIds = (
  spec: ServiceSpec,
  findId: (kind: ReferenceKind, name: string) => string,
): Json => {
  const task = spec.TaskTemplate ?? {};
  const container = task.ContainerSpec ?? {};
  const Networks = (task.Networks ?? []).map((network) => {
    const name = String(network.Target);
    return isPredefinedNetwork(name) ? network : { ...network, Target: findId('NETWORK', name) };
  });
  const Secrets = (container.Secrets ?? []).map((secret) => ({
    ...secret,
    SecretID: findId('SECRET', String(secret.SecretName)),
  }));
  const Configs = (container.Configs ?? []).map((config) => ({
    ...config,
    ConfigID: findId('CONFIG', String(config.ConfigName)),
  }));
  const ContainerSpec = {
    ...container,
    ...(Secrets.length > 0 && { Secrets }),
    ...(Configs.length > 0 && { Configs }),
  };
  return { ...spec, TaskTemplate: { ...task, ContainerSpec, ...(Networks.length > 0 && { Networks }) } };
};
