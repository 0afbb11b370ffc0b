// Waits until a demoted node has a worker's certificate. An engine that restarts with a manager's certificate enters
// the raft group again and then stops working as a manager, which can cost the quorum (seen on 20.10).
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { groupEventsByNode, listUpdatesBetween } from '../clusters/changes/node-event-log.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import { inferRenewal, type RenewalState } from './certificate-renewal.ts';

/** The second renewal starts at a random time within ten seconds after the first has ended (swarmkit ca/renewer.go). */
const renewalMs = 12_000;
/** If a remaining manager still copies the raft log, nothing is committed until it has caught up. */
const timeoutMs = 120_000;
const dueDetail = `waited ${renewalMs / 1_000} seconds, in which Docker renews the certificate`;

/**
 * Ends when the events show the renewal, when the node is Down, or else when the renewal is due at the latest. That is
 * counted from the node's last update, which can be the end of a slow first renewal.
 * @param before the node before its demotion, or null if that is not known.
 * @throws Failure NOT_OBSERVED if the managers do not commit the new role.
 */
export const waitForWorkerCertificate = (
  deps: ManagerDeps,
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
    const readRenewal = async (version: number): Promise<void> => {
      const body = { kind: 'ReadCluster', withNodeEvents: true } as const;
      const result = await queryManager(deps, clusterId, body).catch(ignoreFailure);
      if (result) renewal.version = version;
      // Older agents report no events.
      if (!result?.nodeEvents) return;
      const events = groupEventsByNode(result.nodeEvents.events).get(nodeId) ?? [];
      renewal.state = inferRenewal(before ? listUpdatesBetween(events, before, null) : []);
      renewal.sinceMs = run.clock.monotonicMs();
    };
    const check = async (): Promise<string | null> => {
      const node = deps.clusters.find(clusterId)?.nodes.get(nodeId);
      if (!node || node.status.state === 'DOWN') return 'the node is down';
      if (node.version !== renewal.version) await readRenewal(node.version);
      if (renewal.state === 'RENEWED') return 'the node has renewed its certificate';
      const isDue = renewal.state === 'UNKNOWN' && run.clock.monotonicMs() - renewal.sinceMs >= renewalMs;
      return isDue ? dueDetail : null;
    };
    const detail = await waitFor(run, check, { timeoutMs, intervalMs: 250 });
    if (renewal.state === 'ROLE_PENDING' && detail === null)
      throw new Failure(
        'NOT_OBSERVED',
        'the node has left the raft group, but the managers have not committed its new role',
        'do not restart the machine yet, and check the remaining managers: skep problems',
      );
    setDetail(detail ?? dueDetail);
  });
