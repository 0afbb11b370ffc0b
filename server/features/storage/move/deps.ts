// What moves depend on.
import type { Operations } from '../../../operations/operations.ts';
import type { NodeUpdater } from '../../../swarm/nodes/change.ts';
import type { FindNodes } from '../../../swarm/nodes/reference.ts';
import type { WorkloadReader } from '../../../swarm/nodes/workload.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import type { ServicesDeps } from '../../../swarm/services/deps.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { MoveStore } from './store.ts';
import type { TransferDeps } from './transfer/deps.ts';

export type MoveDeps = ServicesDeps &
  TransferDeps & {
    moves: MoveStore;
    find: FindNodes;
    change: NodeUpdater;
    workload: WorkloadReader;
    dataTracker: DataTracker;
    state: SwarmState;
    operations: () => Operations;
  };
