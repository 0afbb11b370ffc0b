// Lists and removes volumes, and moves a service with its volumes. swarm/services/data/ knows where the data is.

import type { Operations } from '../../operations/operations.ts';
import type { FeatureDeps, Stop } from '../deps.ts';
import { startMoveFinisher } from './move/finish.ts';
import { openMoveStore } from './move/store.ts';

export const openStorage = async (deps: FeatureDeps) => {
  const moves = await openMoveStore(deps.db, deps.wasRestored);
  return {
    services: { moves },
    start: (operations: Operations): Stop =>
      startMoveFinisher({ ...deps, moves, operations: () => operations }),
  };
};
