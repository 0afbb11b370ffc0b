// Lists what the services of a stack use outside of it, and looks up the objects among that.
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { classifyWrite } from '../../../../../shared/spec-policy/classify.ts';
import { hasTemplate } from '../../../../../shared/spec-policy/templates.ts';
import { isPredefinedNetwork } from '../../../../../stack-file/conversion.ts';
import type { Resource } from '../../../../swarm/approvals/approval.ts';
import { getStackName } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import { readServiceOptions } from '../../../../swarm/services/options.ts';
import { listHostNetworks } from '../../../../swarm/services/privileged.ts';
import type { Service } from '../../../../swarm/services/swarm-service.ts';
import { indexByName, indexObjectsByKind } from '../by-name.ts';
import { createOutsideVolumeTest, listVolumeNames } from '../foreign-volume.ts';
import { listReferences } from '../references.ts';
import { createPrefixOwnerFinder } from '../stack-scope.ts';
import { createNetworkNameResolver, getStackLabel, type StackState } from '../stack-state.ts';

/** The services of stack files, of a version or of a running stack, and the objects that are created with them. */
export type StackContent = {
  name: string;
  services: readonly { name: string; spec: ServiceSpec }[];
} & Partial<Record<'networks' | 'secrets' | 'configs', readonly { name: string }[]>>;

/** `resource` is null for a setting that cannot be approved, which `description` then names. */
export type ResourceUse = { service: string } & (
  | { resource: Resource }
  | { resource: null; description: string; remedy: string | undefined }
);

type ClusterObjects = { objects: StackState; allServices: readonly Service[] };

export const isObjectKind = (kind: string): kind is 'NETWORK' | 'SECRET' | 'CONFIG' =>
  kind === 'NETWORK' || kind === 'SECRET' || kind === 'CONFIG';

/** Returns a function that adds the id and the stack that a resource has now. */
export const createResourceResolver = ({
  objects,
  allServices,
}: ClusterObjects): ((resource: Resource) => Required<Resource>) => {
  const existing = indexObjectsByKind(objects);
  const findPrefixOwner = createPrefixOwnerFinder(allServices.map(getStackName));
  return ({ kind, name, readOnly }) => {
    const found = isObjectKind(kind) ? existing[kind].get(name) : undefined;
    const volumeOwner = kind === 'VOLUME' ? findPrefixOwner(name) : null;
    return {
      kind,
      name,
      readOnly,
      objectId: found?.id ?? null,
      ownerStack: found ? getStackLabel(found) : volumeOwner,
    };
  };
};

export const listResourceUses = (stack: StackContent, state: ClusterObjects): ResourceUse[] => {
  const resolve = createResourceResolver(state);
  const getNetworkName = createNetworkNameResolver(state.objects);
  const isOutsideVolume = createOutsideVolumeTest(stack.name, [stack.name], state.allServices);
  const hostNetworks = listHostNetworks(state.objects.networks);
  const declared = {
    NETWORK: indexByName(stack.networks ?? []),
    SECRET: indexByName(stack.secrets ?? []),
    CONFIG: indexByName(stack.configs ?? []),
  };

  return stack.services.flatMap(({ name: service, spec }): ResourceUse[] => {
    const references = listReferences(spec);
    const hostIds = references.map(({ name }) => name).filter((name) => getNetworkName(name) === 'host');
    const hostUses = classifyWrite(spec, spec, {
      hostNetworks: new Set([...hostNetworks, ...hostIds]),
    }).flatMap(
      ({ resources, description, remedy }): ResourceUse[] =>
        resources?.map((resource) => ({ service, resource })) ?? [
          { service, resource: null, description, remedy },
        ],
    );
    const objectUses = references
      .map(({ kind, name }) => ({ kind, name: kind === 'NETWORK' ? getNetworkName(name) : name }))
      .filter(
        ({ kind, name }) => !declared[kind].has(name) && !(kind === 'NETWORK' && isPredefinedNetwork(name)),
      )
      .map((reference) => ({ service, resource: resolve({ ...reference, readOnly: false }) }))
      .filter(({ resource }) => resource.ownerStack !== stack.name);
    const volumeUses = listVolumeNames([readServiceOptions(spec, 'mounts')])
      .filter((name) => isOutsideVolume(name, service))
      .map(
        (name): ResourceUse =>
          hasTemplate(name)
            ? {
                service,
                resource: null,
                description: `the volume ${name}`,
                remedy: `start its name with ${stack.name}_, or write it without a template`,
              }
            : { service, resource: resolve({ kind: 'VOLUME', name, readOnly: false }) },
      );
    return [...hostUses, ...objectUses, ...volumeUses];
  });
};
