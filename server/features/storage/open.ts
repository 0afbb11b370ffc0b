// Lists and removes volumes, moves a service with its volumes, and pins services by itself. swarm/services/data/ knows
// where the data is.

import type { Operations } from '../../operations/operations.ts';
import type { FeatureDeps, Stop } from '../deps.ts';
import { createAutomaticPinState } from './automatic-pins/state.ts';
import { startAutomaticPins } from './automatic-pins/watch.ts';
import { startMoveFinisher } from './move/finish.ts';
import { openMoveStore } from './move/store.ts';
import { startPinHoldOrders } from './pin-holds/order-watch.ts';
import { startPinHoldFollowUps } from './pin-holds/watch.ts';

export const openStorage = async (deps: FeatureDeps) => {
  const moves = await openMoveStore(deps.db, deps.wasRestored);
  const automaticPins = createAutomaticPinState(deps);
  return {
    services: { moves, automaticPins },
    start: (operations: Operations): Stop => {
      const allDeps = { ...deps, moves, automaticPins, find: deps.findNodes, operations: () => operations };
      const stops = [
        startMoveFinisher(allDeps),
        startAutomaticPins(allDeps),
        startPinHoldOrders(allDeps),
        startPinHoldFollowUps(allDeps),
      ];
      return () => Promise.all(stops.map((stop) => stop()));
    },
  };
};
