// The dependencies of the actions that change which hosts are members of a swarm.

import type { AgentConnections } from '../../hosts/agents/agent-connections.ts';
import type { ListClusterNetworks } from '../../hosts/preflight/address-pool.ts';
import type { DataPathChecker } from '../../hosts/preflight/check-data-paths.ts';
import type { DataPathFaults } from '../../hosts/preflight/data-path-faults.ts';
import type { ProbePorts } from '../../hosts/preflight/probe-ports.ts';
import type { Authorize } from '../../operations/action.ts';
import type { PermissionHintDeps } from '../../operations/needs-permission.ts';
import type { Database } from '../../platform/database/database.ts';
import type { ObjectDeps } from '../clusters/managers/query-manager.ts';
import type { RoleDeps } from '../nodes/roles.ts';
import type { LeftoverDeps } from './leftover-tasks.ts';

export type MembershipDeps = ObjectDeps &
  LeftoverDeps &
  Omit<RoleDeps, 'find'> & {
    db: Database;
    agentConnections: AgentConnections;
    probePorts: ProbePorts;
    dataPaths: DataPathChecker;
    dataPathFaults: DataPathFaults;
    networksOf: ListClusterNetworks;
    authorize: Authorize;
    principals: PermissionHintDeps['principals'];
  };
