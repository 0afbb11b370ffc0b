// Keeps each home with the right replica when a service is scaled. Swarm removes any slot when it scales down, and
// uses the lowest free number when it scales up, so a number alone does not identify a replica.

import { isPerSlot } from '../../../nodes/impact/local-data.ts';
import { hasNotEnded, isEnding } from '../../../tasks/tasks.ts';
import { type DataHome, type HomeContext, isSamePlace, listCurrentPlaces } from './homes.ts';

/** Gives a new slot the home that waits for a replica, and takes the slot from a home that was scaled away. */
export const assignSlots = <Home extends DataHome>(
  context: HomeContext,
  recorded: readonly Home[],
  replicas: number,
): Home[] => {
  const { service, tasks, nodes } = context;
  const result = recorded.map((home) => ({ ...home }));
  const allPlaces = listCurrentPlaces(context);
  const filledSlots = new Set(
    tasks.filter((task) => hasNotEnded(task) && !isEnding(task)).map(({ slot }) => slot),
  );
  for (const { source } of service.mounts.filter((mount) => !isPerSlot(mount))) {
    const homes = result.filter(({ mount }) => mount === source);
    const places = allPlaces.filter(({ mount }) => mount === source);
    const vacant = homes.filter((home) => !places.some((place) => isSamePlace(home, place, nodes)));
    const hasSlot = ({ slot }: Home): boolean => slot !== null;
    for (const place of places) {
      // The replica has left its own home, so it is only a guest here.
      if (vacant.some(({ slot }) => slot === place.slot)) continue;
      const here = homes.find((home) => isSamePlace(home, place, nodes));
      if (here && hasSlot(here)) {
        if (!filledSlots.has(here.slot)) here.slot = place.slot;
        continue;
      }
      const isNewSlot = !homes.some(({ slot }) => slot === place.slot);
      const free =
        isNewSlot && homes.some(hasSlot) ? vacant.filter(({ slot }) => !filledSlots.has(slot)) : [];
      const home = free.find(hasSlot) ?? here ?? free[0];
      if (home) home.slot = place.slot;
    }
    if (replicas > 0 && places.length >= replicas)
      for (const home of homes)
        if (!filledSlots.has(home.slot)) Object.assign(home, { slot: null, move: null });
  }
  return result;
};
