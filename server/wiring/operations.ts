// Wires the operation runner and the actions that it executes.

import { rehash } from '../features/admin/key-rotation/hash-keys.ts';
import { createStackLimits, createStackRecheck } from '../features/deploy/stacks/stack-limits.ts';
import { getHostClusterId } from '../hosts/host.ts';
import { createOperations, type Operations } from '../operations/operations.ts';
import { createFindTarget } from '../swarm/find-target.ts';
import { readOverlayMtu } from '../swarm/networks/mtu.ts';
import { emptyNetworksOnFailure, readNetworks } from '../swarm/networks/network.ts';
import { createFindNodeChanges } from '../swarm/nodes/observed-changes.ts';
import { listServedPorts } from '../swarm/services/published-ports.ts';
import { type ActionDeps, createActions, createRules } from './actions.ts';
import type { Subsystems } from './subsystems.ts';

export const wireOperations = (
  deps: Subsystems & { getAgentProgram: ActionDeps['agentProgram'] },
): Operations => {
  const { archive, access, agents, swarm, features } = deps;
  const { db, events, hashKeys, audit, denials, telemetry, clock, log } = deps;
  const { hosts, dataPathFaults } = deps.inventory;
  const { principals } = access;
  const { commands } = agents;
  const { clusters, managers } = swarm;
  // Circular dependency: some actions look up or start other operations.
  const getOperations = (): Operations => operations;
  const actionDeps: ActionDeps = {
    ...access,
    ...agents,
    ...swarm,
    ...features,
    db,
    clock,
    operations: getOperations,
    sealHistory: archive.sealHistory,
    authorize: principals.authorize,
    hosts,
    dataPathFaults,
    agentProgram: deps.getAgentProgram,
    find: swarm.findNodes,
    tasksOf: swarm.workload.ofNode,
    dataPathPortOf: (clusterId) => clusters.find(clusterId)?.swarm?.dataPathPort || null,
    isNodeDown: (host) =>
      clusters.find(getHostClusterId(host) ?? '')?.nodes.get(host.membership?.nodeId ?? '')?.status.state ===
      'DOWN',
    listServedPorts: (clusterId, nodeId) => listServedPorts(swarm.state, clusterId, nodeId),
    overlayMtuOf: (clusterId) => readOverlayMtu({ clusters, managers, commands }, clusterId),
    networksOf: async (clusterId) =>
      (await readNetworks({ clusters, managers, commands }, clusterId, true).catch(emptyNetworksOnFailure))
        .networks,
  };
  const operations: Operations = createOperations({
    actions: createActions(actionDeps),
    rules: createRules(actionDeps),
    getLimits: createStackLimits(actionDeps),
    recheckTargets: createStackRecheck(actionDeps),
    db,
    events,
    audit,
    principals,
    denials,
    inputHashKey: hashKeys.operationInputs,
    rehashInput: (hash) => rehash(hash, hashKeys.rotations),
    onRecorded: features.onAuditWrite,
    waitForAgents: swarm.waitForAgents,
    findObservedChanges: createFindNodeChanges(db.sql),
    findTarget: createFindTarget({ db, clusters, hosts, principals }),
    onEnd: telemetry.onOperationEnd,
    trace: telemetry.operationTrace,
    clock,
    log,
  });
  principals.setStartedOperations((actorId) =>
    operations.listOpen().some(({ actor, state }) => actor.id === actorId && state !== 'QUEUED'),
  );
  return operations;
};
