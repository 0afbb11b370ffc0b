// What the server's actions around a held pin depend on.

import type { Operations } from '../../../operations/operations.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { ClusterReader } from '../../../swarm/clusters/observe/read.ts';
import type { LeftoverDeps } from '../../../swarm/membership/leftover-tasks.ts';
import type { NodeUpdater } from '../../../swarm/nodes/change.ts';
import type { ServicesDeps } from '../../../swarm/services/deps.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';

export type PinHoldDeps = { state: SwarmState } & ServicesDeps &
  LeftoverDeps &
  Pick<Platform, 'clock'> & {
    change: NodeUpdater;
    read: ClusterReader;
    operations: () => Operations;
  };
