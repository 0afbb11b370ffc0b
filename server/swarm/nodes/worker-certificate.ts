// Waits until a demoted node has a worker's certificate. An engine that restarts with a manager's certificate enters
// the raft group again and then stops working as a manager, which can cost the quorum (seen on 20.10).
// Docker does not show a certificate's role, but each renewal updates the node twice: requested and issued.
import type { NodeEvent } from '../../../protocol/results/cluster.ts';
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import { getEventTime, groupEventsByNode } from '../clusters/changes/node-event-log.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';

/**
 * The first renewal, after half a second, usually still gets a manager's certificate. The second follows at a random
 * time within ten seconds (swarmkit ca/renewer.go).
 */
const renewalMs = 12_000;
/** The first renewal and the node's new session cause up to three updates this soon after the role has changed. */
const firstRenewal = { updates: 3, withinMs: 1_000 };

const hasRenewed = (events: readonly NodeEvent[]): boolean => {
  const index = events.findLastIndex(({ attributes }) => attributes['role.new'] !== undefined);
  const demotion = events[index];
  if (demotion?.attributes['role.new'] !== 'worker') return false;
  const delays = events
    .slice(index + 1)
    .filter(({ attributes }) => Object.keys(attributes).every((key) => key === 'name'))
    .map((event) => getEventTime(event).getTime() - getEventTime(demotion).getTime());
  return (
    delays.length > firstRenewal.updates || delays.filter((ms) => ms > firstRenewal.withinMs).length >= 2
  );
};

/** Ends when the events show the renewal, when the node is Down, or else when the renewal is due at the latest. */
export const waitForWorkerCertificate = (
  deps: ManagerDeps,
  run: Run,
  clusterId: string,
  nodeId: string,
): Promise<void> =>
  run.step('await worker certificate', nodeId, async (setDetail) => {
    setDetail('do not restart the machine or switch it off yet');
    let checkedVersion: number | undefined;
    const check = async (): Promise<string | null> => {
      const node = deps.clusters.find(clusterId)?.nodes.get(nodeId);
      if (!node || node.status.state === 'DOWN') return 'the node is down';
      const { version } = node;
      if (version === checkedVersion) return null;
      const body = { kind: 'ReadCluster', withNodeEvents: true } as const;
      const result = await queryManager(deps, clusterId, body).catch(ignoreFailure);
      if (result) checkedVersion = version;
      const events = groupEventsByNode(result?.nodeEvents?.events ?? []).get(nodeId) ?? [];
      return hasRenewed(events) ? 'the node has renewed its certificate' : null;
    };
    const deadline = new Date(run.clock.now().getTime() + renewalMs);
    const detail = await waitFor(run, check, { deadline, intervalMs: 250 });
    setDetail(detail ?? `waited ${renewalMs / 1_000} seconds, in which Docker renews the certificate`);
  });
