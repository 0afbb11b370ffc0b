// The read that changes to managers are validated against: it has a leader, and a second manager does not
// contradict it.
import type { Host } from '../../../hosts/host.ts';
import { waitFor } from '../../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import type { ClusterDeps } from '../deps.ts';
import type { NodeObservation } from './observation.ts';
import type { ClusterReader, FreshRead } from './read.ts';
import type { ListCluster } from './read-from-host.ts';

/**
 * Reads the cluster and compares the result with a second manager's list, if one has an agent. A partitioned
 * leader responds normally for up to 16 seconds (measured), and while the two lists differ, the set of
 * managers is uncertain.
 * @throws Failure NO_LEADER if there is no leader, or the lists differ, for five seconds; or the read's
 * error.
 */
export type ConfirmedRead = (clusterId: string) => Promise<FreshRead>;

/** A requested change of leader completes within a second. */
const agreementTimeoutMs = 5_000;
/** A second manager that does not respond in this time is ignored. */
const secondManagerTimeoutMs = 2_000;

/** Serializes what two managers must agree on: desired roles, raft membership and the leader. */
const summarizeManagers = (nodes: readonly NodeObservation[]): string =>
  nodes
    .filter(({ role, managerStatus }) => role === 'MANAGER' || managerStatus !== null)
    .map(({ id, role, managerStatus }) => `${id} ${role} ${managerStatus?.leader ?? 'not in the raft group'}`)
    .sort()
    .join('\n');

export const createConfirmedRead = ({
  clusters,
  managers,
  listCluster,
  read,
  clock,
}: Pick<ClusterDeps, 'clusters' | 'managers' | 'clock'> & {
  listCluster: ListCluster;
  read: ClusterReader;
}): ConfirmedRead => {
  const listNodes = async (host: Host, clusterId: string): Promise<readonly NodeObservation[] | null> => {
    const observation = await listCluster(host.id, { timeoutMs: secondManagerTimeoutMs }).catch(
      ignoreFailure,
    );
    return observation?.swarm.id === clusterId ? observation.nodes : null;
  };

  const findContradiction = async (state: FreshRead, clusterId: string): Promise<Failure | null> => {
    if (!state.nodes.some(({ managerStatus }) => managerStatus?.leader))
      return new Failure(
        'NO_LEADER',
        'the managers have no leader: an election runs, or quorum is lost',
        'wait for the election, then try again',
      );
    const cluster = clusters.find(clusterId);
    const second = cluster && managers.listConnected(cluster).find(({ id }) => id !== state.hostId);
    const nodes = second && (await listNodes(second, clusterId));
    if (!nodes || summarizeManagers(nodes) === summarizeManagers(state.nodes)) return null;
    return new Failure(
      'NO_LEADER',
      `the managers disagree about who is a manager or leader; one of them is ${second.name}`,
      'check that the managers can reach each other, or wait for the election',
    );
  };

  return async (clusterId) => {
    let failure: Failure | null = null;
    const agreed = await waitFor(
      { clock },
      async () => {
        const state = await read.fresh(clusterId);
        failure = await findContradiction(state, clusterId);
        return failure ? null : state;
      },
      { timeoutMs: agreementTimeoutMs, intervalMs: 250 },
    );
    if (agreed) return agreed;
    throw (
      failure ??
      new Failure('NO_LEADER', 'the managers have no leader', 'wait for the election, then try again')
    );
  };
};
