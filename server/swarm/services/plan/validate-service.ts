// Detects service specs that the managers would reject, before sending them and also in dry runs. The rules
// follow swarmkit manager/controlapi/service.go.

import { quoteForShell, sh } from '../../../../shared/shell-quote.ts';
import { findImageError } from '../../../../stack-file/image-reference.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import type { ManagerDeps } from '../../clusters/managers/query-manager.ts';
import { isInStacks } from '../../clusters/object-rules/stack-scope.ts';
import { hiddenServiceName } from '../../clusters/object-rules/visible-names.ts';
import { readNetworks } from '../../networks/network.ts';
import {
  readSecretsOrConfigs,
  type SecretOrConfigKind,
  secretOrConfigKinds,
} from '../../secrets/secret-or-config.ts';
import type { ServicesDeps } from '../deps.ts';
import type { ServiceOptionsInput } from '../options.ts';
import type { Service } from '../swarm-service.ts';

/**
 * The service to validate. `options` holds the requested options. For an existing service, the other options
 * come from `before`.
 */
export type ServiceCandidate = {
  clusterId: string;
  name: string;
  options: ServiceOptionsInput;
  before: Service | null;
  /** The stacks that the caller is limited to. Messages name no service outside them. */
  stacks?: readonly string[] | null;
};

/** The networks that every engine has built in, which a service may use. */
const predefinedNetworks = ['host', 'bridge', 'none'];

const findDuplicate = (names: readonly string[]): string | undefined => {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name)) return name;
    seen.add(name);
  }
  return undefined;
};

const findPortError = (
  { options, before, stacks = null }: ServiceCandidate,
  services: readonly Service[],
): string | Failure | null => {
  const ports = options.ports ?? before?.ports ?? [];
  const endpointMode = options.endpointMode ?? before?.endpointMode;
  if (endpointMode === 'dnsrr' && ports.some(({ mode }) => mode === 'ingress'))
    return 'ingress ports do not work with endpoint mode dnsrr; publish them in host mode';
  const publishedPorts = ports.filter(({ published }) => published !== null);
  const duplicate = findDuplicate(
    publishedPorts.map(({ published, protocol }) => `${published}/${protocol}`),
  );
  if (duplicate !== undefined) return `port ${duplicate} is published twice`;
  if (publishedPorts.length === 0) return null;
  const modes = new Map(
    publishedPorts.map(({ published, protocol, mode }) => [`${published}/${protocol}`, mode]),
  );
  for (const service of services) {
    if (service.id === before?.id) continue;
    const taken = service.ports.find((other) => {
      const mode = modes.get(`${other.published}/${other.protocol}`);
      // Several services can publish the same port in host mode, on different nodes.
      return mode !== undefined && (mode === 'ingress' || other.mode === 'ingress');
    });
    if (!taken) continue;
    const takenBy = `port ${taken.published}/${taken.protocol} is taken by`;
    return isInStacks(stacks, service)
      ? new Failure('INVALID_ARGUMENT', `${takenBy} service ${service.name}`, null, {
          conflictingService: service.name,
          isPortTaken: true,
        })
      : new Failure('INVALID_ARGUMENT', `${takenBy} ${hiddenServiceName}`, null, { isPortTaken: true });
  }
  return null;
};

const findNetworkError = async (
  deps: ManagerDeps,
  { clusterId, options: { networks }, before }: ServiceCandidate,
) => {
  // The swarm does not list the predefined networks, which a stored spec has by id.
  const newNetworks =
    networks?.filter((ref) => !predefinedNetworks.includes(ref) && !before?.networks.includes(ref)) ?? [];
  if (newNetworks.length === 0) return null;
  // If the networks cannot be read, the check is left to the managers.
  const read = await readNetworks(deps, clusterId).catch(ignoreFailure);
  const missing =
    read && newNetworks.find((ref) => !read.networks.some(({ id, name }) => ref === id || ref === name));
  return missing ? `the cluster has no network ${missing}; see: skep network ls` : null;
};

const findFileReferenceError = async (
  deps: ManagerDeps,
  { clusterId, options }: ServiceCandidate,
  kind: SecretOrConfigKind,
) => {
  const { singular, plural } = secretOrConfigKinds[kind];
  const files = options[plural];
  if (!files || files.length === 0) return null;
  const duplicate = findDuplicate(files.map(({ ref, fileName }) => fileName ?? ref));
  if (duplicate !== undefined) return `two ${plural} have the same file: ${duplicate}`;
  const read = await readSecretsOrConfigs(deps, kind, clusterId).catch(ignoreFailure);
  const missing =
    read && files.find(({ ref }) => !read.kept.some(({ id, name }) => ref === id || ref === name));
  return missing
    ? `the cluster has no ${singular} ${missing.ref}; see: skep ${quoteForShell(singular)} ls`
    : null;
};

/** @returns null if the managers are expected to accept the service. */
export const findServiceValidationFailure = async (
  deps: ServicesDeps,
  candidate: ServiceCandidate,
): Promise<Failure | null> => {
  const { clusterId, name, options, before } = candidate;
  const needsOtherServices = before === null || options.ports !== null;
  const services = needsOtherServices ? await deps.services.all(clusterId) : [];
  const taken =
    before === null ? services.find((other) => other.name.toLowerCase() === name.toLowerCase()) : undefined;
  if (taken && !isInStacks(candidate.stacks ?? null, taken))
    return new Failure(
      'NAME_TAKEN',
      `a key for stacks cannot use the service name ${name}`,
      'choose another name',
    );
  if (taken)
    return new Failure(
      'NAME_TAKEN',
      `the cluster already has a service ${taken.name}${taken.name === name ? '' : '; names must differ in more than upper and lower case'}`,
      sh`choose another name, or change the existing one: skep service update ${taken.name}`,
      { conflictingService: taken.name },
    );
  const duplicateMount = findDuplicate((options.mounts ?? []).map(({ target }) => target));
  const imageError = options.image && findImageError(options.image);
  const error =
    (imageError ? `image ${options.image}: ${imageError}` : null) ??
    (duplicateMount === undefined ? null : `two mounts have the same target: ${duplicateMount}`) ??
    (options.ports || options.endpointMode ? findPortError(candidate, services) : null) ??
    (await findNetworkError(deps, candidate)) ??
    (await findFileReferenceError(deps, candidate, 'SECRET')) ??
    (await findFileReferenceError(deps, candidate, 'CONFIG'));
  return typeof error === 'string' ? new Failure('INVALID_ARGUMENT', error) : error;
};
