// Gives the new cluster the pins of the lost one, and those with which its services return to their data.
import type { Run } from '../../../operations/action.ts';
import { writePinLabels } from '../../../swarm/services/data/pins/labels.ts';
import type { ServicePin } from '../../../swarm/services/data/pins/store.ts';
import type { RebuildContext } from './context.ts';
import type { RebuildDeps } from './deps.ts';

/** After the takeover, the new cluster has the pins of the services that are still missing. */
export const listPinnedHostIds = (
  { pins }: RebuildDeps,
  { from, into }: RebuildContext,
  name: string,
): readonly string[] => (pins.find(from.id, name) ?? pins.find(into.id, name))?.hostIds ?? [];

/** A service that is created afterwards follows the pin. */
export const applyPin = async (deps: RebuildDeps, run: Run, pin: ServicePin): Promise<void> => {
  if (pin.hostIds.length === 0 && !deps.pins.find(pin.clusterId, pin.serviceName)) return;
  await deps.pins.save(pin);
  await writePinLabels(deps, run, pin.clusterId, pin.serviceName);
};

/** The services that the rebuild has created have their pins. The others keep theirs for a later deployment. */
export const movePins = async (
  deps: RebuildDeps,
  run: Run,
  { from, into, current }: RebuildContext,
): Promise<void> => {
  const created = new Set(current.services.map(({ name }) => name.toLowerCase()));
  for (const pin of deps.pins.list(from.id)) {
    const moved = { ...pin, clusterId: into.id };
    const hostIds = deps.pins.find(into.id, pin.serviceName)?.hostIds;
    if (!created.has(pin.serviceName)) await applyPin(deps, run, moved);
    else if (hostIds) await deps.pins.save({ ...moved, hostIds });
    await deps.pins.save({ ...pin, hostIds: [], tie: undefined });
  }
  for (const serviceName of deps.pins.listOptOuts(from.id))
    if (!deps.pins.find(into.id, serviceName))
      await deps.pins.save({ clusterId: into.id, serviceName, hostIds: [], isOptOut: true });
};
