// Applies the spec policy to services on the server, before anything is sent. Older agents have a weaker check.

import type { Network } from '../../../protocol/results/networks.ts';
import type { Place } from '../../../shared/grants.ts';
import type { Json } from '../../../shared/json.ts';
import { classifyWrite, listSpecNetworks } from '../../../shared/spec-policy/classify.ts';
import type { AccessFinding } from '../../../shared/spec-policy/finding.ts';
import type { Actor } from '../../audit/actor.ts';
import type { Authorize } from '../../operations/action.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';
import { emptyNetworksOnFailure, readNetworks } from '../networks/network.ts';
import type { ServiceOptionsInput } from './options.ts';

/** Whether the change replaces the tasks. Labels, replicas and policies alone do not. */
export const changesWorkload = (options: ServiceOptionsInput, env: boolean, forceUpdate: boolean): boolean =>
  forceUpdate ||
  env ||
  Object.entries(options).some(
    ([name, value]) =>
      value !== null &&
      !['labels', 'replicas', 'updateConfig', 'rollbackConfig', 'endpointMode', 'ports'].includes(name),
  );

/**
 * A caller's permissions for a service or stack. `mayControlEngine` is absent in plans of earlier versions, and if it
 * is not granted.
 */
export type HostAccessGrants = { mayPrivileged: boolean; mayControlEngine?: boolean };

/** Control of the engine includes all other privileges. */
export const getHostAccessGrants = (
  { authorize }: { authorize: Authorize },
  { actor }: { actor: Actor },
  place: Place,
): HostAccessGrants =>
  authorize(actor, 'service:engine', place)
    ? { mayPrivileged: true, mayControlEngine: true }
    : { mayPrivileged: authorize(actor, 'service:privileged', place) };

/** Copies the grants from a plan for its command. */
export const pickHostAccessGrants = ({
  mayPrivileged,
  mayControlEngine,
}: HostAccessGrants): HostAccessGrants => ({
  mayPrivileged,
  ...(mayControlEngine && { mayControlEngine }),
});

/** A service as the engine has it. `hostNetworks`: those of its network ids that are the host network. */
export type StoredSpec = { spec: Json; hostNetworks: readonly string[] };

/** The ids and names of the swarm's networks that have the host driver. */
export const listHostNetworks = (networks: readonly Network[]): string[] =>
  networks.filter(({ driver }) => driver === 'host').flatMap(({ id, name }) => [id, name]);

/** Classifies a normalized spec that will be written, and looks up the networks that it newly refers to. */
export const findHostAccess = async (
  deps: ManagerDeps,
  clusterId: string,
  spec: Json,
  stored?: StoredSpec,
): Promise<AccessFinding[]> => {
  const knownNetworks = new Set(['host', ...listSpecNetworks(stored?.spec ?? {})]);
  // If the networks cannot be read here, the agent still recognizes the host network. All versions do.
  const networks = listSpecNetworks(spec).every((target) => knownNetworks.has(target))
    ? []
    : (await readNetworks(deps, clusterId, true).catch(emptyNetworksOnFailure)).networks;
  const hostNetworks = new Set([...(stored?.hostNetworks ?? []), ...listHostNetworks(networks)]);
  return classifyWrite(spec, stored?.spec, { hostNetworks, includeExempt: true });
};
