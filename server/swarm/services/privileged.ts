// Applies the spec policy to services on the server, before anything is sent. Older agents have a weaker check.
import type { Network } from '../../../protocol/results/networks.ts';
import type { Json } from '../../../shared/json.ts';
import { classifyWrite, listSpecNetworks } from '../../../shared/spec-policy/classify.ts';
import type { Finding } from '../../../shared/spec-policy/finding.ts';
import type { Actor } from '../../audit/actor.ts';
import type { Authorize } from '../../operations/action.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';
import { emptyNetworksOnFailure, readNetworks } from '../networks/network.ts';
import type { Given } from './options.ts';

/** Whether the tasks become other ones: not so by labels, replicas and policies alone. */
export const isWorkload = (parts: Given, env: boolean, forceUpdate: boolean): boolean =>
  forceUpdate ||
  env ||
  Object.entries(parts).some(
    ([name, value]) =>
      value !== null &&
      !['labels', 'replicas', 'updateConfig', 'rollbackConfig', 'endpointMode', 'ports'].includes(name),
  );

/** Of a caller, in a cluster. The second one is absent in plans of earlier versions, and where it is not held. */
export type Rights = { mayPrivileged: boolean; mayControlEngine?: boolean };

/** Who may control the engine may all the rest. */
export const rightsOf = (
  { authorize }: { authorize: Authorize },
  { actor }: { actor: Actor },
  clusterId: string,
): Rights =>
  authorize(actor, 'service:engine', clusterId)
    ? { mayPrivileged: true, mayControlEngine: true }
    : { mayPrivileged: authorize(actor, 'service:privileged', clusterId) };

/** For a plan's command. */
export const rightsIn = ({ mayPrivileged, mayControlEngine }: Rights): Rights => ({
  mayPrivileged,
  ...(mayControlEngine && { mayControlEngine }),
});

/** A service as the engine has it. `hostNetworks`: those of its network ids that are the host network. */
export type StoredSpec = { spec: Json; hostNetworks: readonly string[] };

/** The ids and names of the swarm's networks that have the host driver. */
export const hostNetworksIn = (networks: readonly Network[]): string[] =>
  networks.filter(({ driver }) => driver === 'host').flatMap(({ id, name }) => [id, name]);

/** Classifies a normalized spec that will be written, and looks up the networks that it newly refers to. */
export const findHostAccess = async (
  parts: ManagerDeps,
  clusterId: string,
  spec: Json,
  stored?: StoredSpec,
): Promise<Finding[]> => {
  const known = new Set(['host', ...listSpecNetworks(stored?.spec ?? {})]);
  // If the networks cannot be read here, the agent still recognizes the host network. All versions do.
  const networks = listSpecNetworks(spec).every((target) => known.has(target))
    ? []
    : (await readNetworks(parts, clusterId, true).catch(emptyNetworksOnFailure)).networks;
  const hostNetworks = new Set([...(stored?.hostNetworks ?? []), ...hostNetworksIn(networks)]);
  return classifyWrite(spec, stored?.spec, { hostNetworks });
};
