// Waits until a demoted node has a worker's certificate. An engine that restarts with a manager's certificate enters
// the raft group again and then stops working as a manager, which can cost the quorum (seen on 20.10).
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { groupEventsByNode, listUpdatesBetween } from '../clusters/changes/node-event-log.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { inferRenewal, type RenewalState } from './certificate-renewal.ts';
import { confirmWrites } from './confirm-writes.ts';

/** The second renewal starts at a random time within ten seconds after the first has ended (swarmkit ca/renewer.go). */
const renewalMs = 12_000;
/** If a remaining manager still copies the raft log, nothing is committed until it has caught up. */
const timeoutMs = 120_000;
const dueDetail = `waited ${renewalMs / 1_000} seconds, in which Docker renews the certificate`;

type Deps = ManagerDeps & Pick<ClusterDeps, 'hosts'>;

/**
 * Ends when the events show the renewal, when the node is Down and no agent says that its engine runs, or else when the
 * renewal is due at the latest. That is counted from the node's last update, which can be the end of a slow first
 * renewal.
 * @param before the node before its demotion, or null if that is not known.
 * @throws Failure NOT_OBSERVED if the managers do not commit the new role, or the node is in the raft group again.
 */
export const waitForWorkerCertificate = (
  deps: Deps,
  run: Run,
  clusterId: string,
  nodeId: string,
  before: { updatedAt: string } | null,
): Promise<void> =>
  run.step('await worker certificate', nodeId, async (setDetail) => {
    setDetail('do not restart the machine or switch it off yet');
    const renewal: { state: RenewalState; sinceMs: number; version?: number } = {
      state: 'UNKNOWN',
      sinceMs: run.clock.monotonicMs(),
    };
    let isWriteConfirmed = false;
    let obstacle: string | null = null;
    const readRenewal = async (version: number): Promise<void> => {
      const body = { kind: 'ReadCluster', withNodeEvents: true } as const;
      const result = await queryManager(deps, clusterId, body).catch(ignoreFailure);
      if (result) renewal.version = version;
      // Older agents report no events.
      if (before && result?.nodeEvents) {
        const events = groupEventsByNode(result.nodeEvents.events).get(nodeId) ?? [];
        renewal.state = inferRenewal(listUpdatesBetween(events, before, null));
      } else if (result && !isWriteConfirmed) {
        // The leader sets the new role as soon as it commits any write to the node (swarmkit manager/role_manager.go).
        await confirmWrites(deps, run, { clusterId, nodeId, stepKey: `demotion:${nodeId}` }, setDetail);
        isWriteConfirmed = true;
      }
      renewal.sinceMs = run.clock.monotonicMs();
    };
    const findObstacle = (cluster: Cluster, node: NodeObservation): string | null => {
      // An engine that has no worker's certificate after 32 seconds starts its manager again (swarmkit node/node.go).
      if (node.role === 'WORKER' && node.managerStatus)
        return 'the node has entered the raft group again, because its demotion took too long';
      if (cluster.readError) return 'the node has left the raft group, but the managers no longer answer';
      return renewal.state === 'ROLE_PENDING'
        ? 'the node has left the raft group, but the managers have not committed its new role'
        : null;
    };
    const check = async (): Promise<string | null> => {
      const cluster = deps.clusters.find(clusterId);
      const node = cluster?.nodes.get(nodeId);
      if (!cluster || !node) return 'the node is down';
      if (node.version !== renewal.version) await readRenewal(node.version);
      obstacle = findObstacle(cluster, node);
      if (obstacle) {
        renewal.sinceMs = run.clock.monotonicMs();
        return null;
      }
      if (renewal.state === 'RENEWED') return 'the node has renewed its certificate';
      // A stalled leader also marks a node as Down whose engine runs.
      const host = deps.hosts.findByMember(nodeId);
      if (node.status.state === 'DOWN' && !(host?.status === 'CONNECTED' && host.report?.swarm))
        return 'the node is down';
      return run.clock.monotonicMs() - renewal.sinceMs >= renewalMs ? dueDetail : null;
    };
    const detail = await waitFor(run, check, { timeoutMs, intervalMs: 250 });
    if (detail === null && obstacle)
      throw new Failure(
        'NOT_OBSERVED',
        obstacle,
        'do not restart the machine yet, and check the remaining managers: skep problems',
      );
    setDetail(detail ?? dueDetail);
  });
