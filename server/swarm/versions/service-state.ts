// Saves the state of a single service, together with the previous spec that Docker is about to overwrite.
import type { Json } from '../../../shared/json.ts';
import { toUserSpec } from '../../../shared/user-spec.ts';
import { isSameSpec, toServicesContent } from './content.ts';
import type { VersionStore } from './store.ts';
import type { Version, VersionContent, VersionSubject } from './version.ts';

/** A service as the engine stores it. `previous` is Docker's PreviousSpec. */
export type EngineSpecs = {
  id: string;
  name: string;
  spec: Json;
  previous: Json | null;
  /** The ids of the host network in these specs. The swarm does not list that network. */
  hostNetworks?: readonly string[];
};

export const toServiceSubject = (clusterId: string, name: string): VersionSubject => ({
  clusterId,
  kind: 'SERVICE',
  name,
});

/** Compares specs as their users wrote them, without pins and temporary changes. */
export const isSameUserSpec = (a: Json, b: Json): boolean => isSameSpec(toUserSpec(a), toUserSpec(b));

export const withoutForceUpdate = (spec: Json): Json => ({
  ...spec,
  TaskTemplate: { ...Object(spec.TaskTemplate), ForceUpdate: 0 },
});

/** Whether the last write changed only credentials, the pin or temporary settings, so that PreviousSpec is no version. */
export const followsHousekeeping = ({ spec, previous }: Pick<EngineSpecs, 'spec' | 'previous'>): boolean =>
  previous !== null && isSameUserSpec(spec, previous);

export const toServiceContent = (service: EngineSpecs): VersionContent => {
  const { id, name, previous } = service;
  const spec = toUserSpec(service.spec);
  const userPrevious = previous === null || followsHousekeeping(service) ? null : toUserSpec(previous);
  const networks = (service.hostNetworks ?? []).map((networkId) => ({
    name: 'host',
    id: networkId,
    spec: null,
  }));
  return { ...toServicesContent([{ id, name, spec }]), networks, previousSpec: userPrevious };
};

/** Whether a stored version has this service with this spec and, unless that is lost, this previous spec. */
export const matchesService = (
  { services, previousSpec = null }: VersionContent,
  service: EngineSpecs,
): boolean => {
  const [stored] = services;
  if (stored?.id !== service.id || !isSameUserSpec(stored.spec, service.spec)) return false;
  if (followsHousekeeping(service)) return true;
  return previousSpec && service.previous
    ? isSameUserSpec(previousSpec, service.previous)
    : previousSpec === service.previous;
};

/**
 * Call this before every write to a single service, including housekeeping, while holding its lock.
 * @param isRunning whether its tasks run.
 */
export const saveServiceState = (
  versions: VersionStore,
  clusterId: string,
  operation: { id: string },
  service: EngineSpecs,
  isRunning: boolean,
): Promise<Version | null> =>
  versions.saveObserved(toServiceSubject(clusterId, service.name), operation, toServiceContent(service), {
    outcome: isRunning ? 'SUCCEEDED' : 'UNVERIFIED',
    matches: (stored) => matchesService(stored, service),
  });
