// What the managers would refuse of a service, said before it is sent, in dry runs too. The rules are those of swarmkit
// manager/controlapi/service.go.

import { Failure, ignoreFailure } from '../../platform/failure.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';
import { isInStacks } from '../clusters/object-rules/stack-scope.ts';
import { hiddenServiceName } from '../clusters/object-rules/visible-names.ts';
import { readNetworks } from '../networks/network.ts';
import { type KeptKind, keptKinds, readKept } from '../secrets/secret-or-config.ts';
import type { Given } from './options.ts';
import type { ServicesDeps } from './parts.ts';
import type { Service } from './swarm-service.ts';

/** With what is given; of a service that is there, the rest is as it was. */
export type Wanted = {
  clusterId: string;
  name: string;
  given: Given;
  before: Service | null;
  /** The stacks that the caller is limited to. Messages name no service outside them. */
  stacks?: readonly string[] | null;
};

/** Networks of each engine itself, which a service may name. */
const predefined = ['host', 'bridge', 'none'];

const findDuplicate = (names: readonly string[]): string | undefined => {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name)) return name;
    seen.add(name);
  }
  return undefined;
};

/** Docker's reference grammar (distribution/reference): the path is in lower case, a registry before it need not be. */
const whyNoImage = (image: string | null): string | null => {
  const [, registry = '', rest = ''] = /^((?:[^/]*[.:][^/]*|localhost)\/)?(.*)$/.exec(image ?? '') ?? [];
  const path = rest.replace(/@.*$/, '').replace(/:[^/:]*$/, '');
  return path === path.toLowerCase()
    ? null
    : `image ${image}: repository names are lower case; did you mean ${registry}${path.toLowerCase()}?`;
};

const whyNoPorts = (
  { given, before, stacks = null }: Wanted,
  services: readonly Service[],
): string | Failure | null => {
  const ports = given.ports ?? before?.ports ?? [];
  const endpointMode = given.endpointMode ?? before?.endpointMode;
  if (endpointMode === 'dnsrr' && ports.some(({ mode }) => mode === 'ingress'))
    return 'ingress ports do not work with endpoint mode dnsrr; publish them in host mode';
  const opened = ports.filter(({ published }) => published !== null);
  const same = findDuplicate(opened.map(({ published, protocol }) => `${published}/${protocol}`));
  if (same !== undefined) return `port ${same} is published twice`;
  if (opened.length === 0) return null;
  const modes = new Map(opened.map(({ published, protocol, mode }) => [`${published}/${protocol}`, mode]));
  for (const service of services) {
    if (service.id === before?.id) continue;
    const taken = service.ports.find((other) => {
      const mode = modes.get(`${other.published}/${other.protocol}`);
      // Several services may have it in host mode, on different nodes.
      return mode !== undefined && (mode === 'ingress' || other.mode === 'ingress');
    });
    if (!taken) continue;
    const takenBy = `port ${taken.published}/${taken.protocol} is taken by`;
    return isInStacks(stacks, service)
      ? new Failure('INVALID_ARGUMENT', `${takenBy} service ${service.name}`, null, {
          conflictingService: service.name,
        })
      : `${takenBy} ${hiddenServiceName}`;
  }
  return null;
};

const whyNoNetworks = async (deps: ManagerDeps, { clusterId, given: { networks }, before }: Wanted) => {
  // The swarm does not list the predefined networks, which a stored spec has by id.
  const own = networks?.filter((ref) => !predefined.includes(ref) && !before?.networks.includes(ref)) ?? [];
  if (own.length === 0) return null;
  // What cannot be read here may be there: the managers decide.
  const read = await readNetworks(deps, clusterId).catch(ignoreFailure);
  const missing =
    read && own.find((ref) => !read.networks.some(({ id, name }) => ref === id || ref === name));
  return missing ? `the cluster has no network ${missing}; see: skep network ls` : null;
};

const whyNoFiles = async (deps: ManagerDeps, { clusterId, given: wanted }: Wanted, kind: KeptKind) => {
  const { singular, all } = keptKinds[kind];
  const files = wanted[all];
  if (!files || files.length === 0) return null;
  const same = findDuplicate(files.map(({ ref, fileName }) => fileName ?? ref));
  if (same !== undefined) return `two ${all} have the same file: ${same}`;
  const read = await readKept(deps, kind, clusterId).catch(ignoreFailure);
  const missing =
    read && files.find(({ ref }) => !read.kept.some(({ id, name }) => ref === id || ref === name));
  return missing ? `the cluster has no ${singular} ${missing.ref}; see: skep ${singular} ls` : null;
};

/** @returns null: the managers take it, as far as is known. */
export const whyUnacceptable = async (deps: ServicesDeps, wanted: Wanted): Promise<Failure | null> => {
  const { clusterId, name, given, before } = wanted;
  const asksOfOthers = before === null || given.ports !== null;
  const services = asksOfOthers ? await deps.services.all(clusterId) : [];
  const taken =
    before === null ? services.find((other) => other.name.toLowerCase() === name.toLowerCase()) : undefined;
  if (taken && !isInStacks(wanted.stacks ?? null, taken))
    return new Failure(
      'NAME_TAKEN',
      `a key for stacks cannot use the service name ${name}`,
      'choose another name',
    );
  if (taken)
    return new Failure(
      'NAME_TAKEN',
      `the cluster already has a service ${taken.name}${taken.name === name ? '' : '; names must differ in more than upper and lower case'}`,
      `choose another name, or change the existing one: skep service update ${taken.name}`,
      { conflictingService: taken.name },
    );
  const mount = findDuplicate((given.mounts ?? []).map(({ target }) => target));
  const why =
    whyNoImage(given.image) ??
    (mount === undefined ? null : `two mounts have the same target: ${mount}`) ??
    (given.ports || given.endpointMode ? whyNoPorts(wanted, services) : null) ??
    (await whyNoNetworks(deps, wanted)) ??
    (await whyNoFiles(deps, wanted, 'SECRET')) ??
    (await whyNoFiles(deps, wanted, 'CONFIG'));
  return typeof why === 'string' ? new Failure('INVALID_ARGUMENT', why) : why;
};
