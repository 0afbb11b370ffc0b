// What of a service reaches into hosts: who may ask for it, and what nobody gets. The agent judges for itself again.
import { canonical, enginePaths, overlap } from '../../../shared/host-paths.ts';
import type { Actor } from '../../audit/actor.ts';
import type { Authorise } from '../../operations/action.ts';
import { Failure } from '../../platform/failure.ts';
import type { Given } from './options.ts';

/** What is asked for, in words; empty: nothing of the kind. A host's network that is named by its id only the agent knows. */
export const privilegedParts = ({ mounts, capabilitiesAdd, networks }: Given): string[] => [
  ...(mounts ?? []).filter(({ type }) => type === 'bind').map(({ source }) => `a bind mount of ${source}`),
  ...((capabilitiesAdd ?? []).length > 0 ? [`added capabilities (${capabilitiesAdd?.join(', ')})`] : []),
  ...(networks?.includes('host') ? ['the host network'] : []),
];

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
  { authorise }: { authorise: Authorise },
  { actor }: { actor: Actor },
  clusterId: string,
): Rights =>
  authorise(actor, 'service:engine', clusterId)
    ? { mayPrivileged: true, mayControlEngine: true }
    : { mayPrivileged: authorise(actor, 'service:privileged', clusterId) };

/** For a plan's command. */
export const rightsIn = ({ mayPrivileged, mayControlEngine }: Rights): Rights => ({
  mayPrivileged,
  ...(mayControlEngine && { mayControlEngine }),
});

/** Its mount that controls the engine, such as that of its socket. */
export const controllingMount = ({ mounts }: Given): string | undefined =>
  (mounts ?? [])
    .flatMap(({ type, source }) => (type === 'bind' && source ? [source] : []))
    .find((source) => enginePaths.some((place) => overlap(place, canonical(source))));

/** What the agent has to allow for it. */
export const allowedFor = (parts: Given, privileged: readonly string[]): string[] => [
  ...(privileged.length > 0 ? ['services:privileged'] : []),
  ...(controllingMount(parts) === undefined ? [] : ['services:engine']),
];

/**
 * @param of what is privileged: of the parts, and of the service as it is, where its tasks become other ones.
 * @param may of the caller.
 */
export const whyNotPrivileged = (parts: Given, of: readonly string[], may: Rights): Failure | null => {
  const controlling = controllingMount(parts);
  if (controlling !== undefined && !may.mayControlEngine)
    return new Failure(
      'FORBIDDEN',
      `mount of ${controlling}, which controls the engine: requires the permission service:engine, and managers whose agents allow services:engine`,
      'no role includes it; an admin must add it to your key, and paste the line of skep host add --allow services:engine on the managers',
    );
  if (of.length === 0 || may.mayPrivileged) return null;
  return new Failure(
    'FORBIDDEN',
    `${of.join(', ')}: requires the permission service:privileged`,
    'no role includes it; an admin must add it to your key',
  );
};
