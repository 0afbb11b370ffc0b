// The read that changes of managers are judged on: it knows the leader, and no other manager contradicts it.
import type { Host } from '../../../hosts/host.ts';
import { waitFor } from '../../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import type { ClusterDeps } from '../deps.ts';
import type { NodeObservation } from './observation.ts';
import type { FreshRead, ReadCluster } from './read.ts';
import type { ListCluster } from './read-from-host.ts';

/**
 * A fresh read, compared with what a second manager lists where there is one with an agent. A leader that is cut off
 * answers for up to 16 seconds as if nothing were (measured); while the two differ nobody knows who the managers are.
 * @throws Failure NO_LEADER when no leader is named, or the two differ, for five seconds; and what a read throws.
 */
export type ReadAgreed = (clusterId: string) => Promise<FreshRead>;

/** A change of leader is over in a second when it was asked for. */
const agreeMs = 5_000;
/** A second manager that is silent for longer contradicts nobody. */
const secondMs = 2_000;

/** Who is a manager, by wish and in fact, and who leads: what two managers must agree on. */
const managersIn = (nodes: readonly NodeObservation[]): string =>
  nodes
    .filter(({ role, managerStatus }) => role === 'MANAGER' || managerStatus !== null)
    .map(({ id, role, managerStatus }) => `${id} ${role} ${managerStatus?.leader ?? 'not in the raft group'}`)
    .sort()
    .join('\n');

export const createReadAgreed = ({
  clusters,
  managers,
  listCluster,
  read,
  clock,
}: Pick<ClusterDeps, 'clusters' | 'managers' | 'clock'> & {
  listCluster: ListCluster;
  read: ReadCluster;
}): ReadAgreed => {
  const asked = async (host: Host, clusterId: string): Promise<readonly NodeObservation[] | null> => {
    const seen = await listCluster(host.id, secondMs).catch(ignoreFailure);
    return seen?.swarm.id === clusterId ? seen.nodes : null;
  };

  const contradicts = async (state: FreshRead, clusterId: string): Promise<Failure | null> => {
    if (!state.nodes.some(({ managerStatus }) => managerStatus?.leader))
      return new Failure(
        'NO_LEADER',
        'the managers have no leader: an election runs, or quorum is lost',
        'wait for the election, then try again',
      );
    const cluster = clusters.find(clusterId);
    const second = cluster && managers.listConnected(cluster).find(({ id }) => id !== state.hostId);
    const nodes = second && (await asked(second, clusterId));
    if (!nodes || managersIn(nodes) === managersIn(state.nodes)) return null;
    return new Failure(
      'NO_LEADER',
      `the managers disagree about who is a manager or leader; one of them is ${second.name}`,
      'check that the managers can reach each other, or wait for the election',
    );
  };

  return async (clusterId) => {
    let why: Failure | null = null;
    const agreed = await waitFor(
      { clock },
      async () => {
        const state = await read.fresh(clusterId);
        why = await contradicts(state, clusterId);
        return why ? null : state;
      },
      { timeoutMs: agreeMs, intervalMs: 250 },
    );
    if (agreed) return agreed;
    throw (
      why ?? new Failure('NO_LEADER', 'the managers have no leader', 'wait for the election, then try again')
    );
  };
};
