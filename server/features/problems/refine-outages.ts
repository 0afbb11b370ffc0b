// Corrects the cause and next step of a host's or cluster's outage with facts that its detector does not have.

import { sh } from '../../../shared/shell-quote.ts';
import type { Host } from '../../hosts/host.ts';
import { toHostReference } from '../../hosts/host-reference.ts';
import { formatRejoinCommand } from '../../hosts/rejoin-command.ts';
import { nextStep, stepView } from '../../platform/next-step.ts';
import type { ClusterDeps } from '../../swarm/clusters/deps.ts';
import { listManagers } from '../../swarm/clusters/health/manager-states.ts';
import type { Finding } from './problem.ts';

type Deps = Pick<ClusterDeps, 'clusters' | 'hosts'> & { keyRotatedAt: Date | null };

/** A host that its cluster still lists may not leave by force, and may have the last copy of the swarm's state. */
const refineSwarmError = ({ clusters, hosts }: Deps, finding: Finding): Finding => {
  const { id, name } = finding.subject;
  const cluster = clusters.find(finding.clusterId ?? '');
  const node = cluster?.nodes.get(hosts.find(id)?.membership?.nodeId ?? '');
  if (!cluster || !node) return finding;
  const next =
    cluster.readError || node.managerStatus
      ? nextStep(
          'See what its cluster needs',
          sh`skep cluster advice ${cluster.name}`,
          stepView('CLUSTER_RECOVERY'),
        )
      : nextStep(
          finding.next.text,
          `${sh`skep swarm leave --host ${toHostReference({ id, name }, hosts.list())}`} && ${formatRejoinCommand(name, node)}`,
          {
            name: 'leaveSwarm',
            input: { hosts: [id] },
          },
        );
  return { ...finding, next };
};

/** A host without a node may be gone for good, as after `node rm`, and then nothing else would end its problem. */
const offerForgetting = ({ clusters, hosts }: Deps, finding: Finding): Finding => {
  const { id, name } = finding.subject;
  if (clusters.findByNode(hosts.find(id)?.membership?.nodeId ?? '')) return finding;
  const forget = { name: 'forgetHost', input: { id } } as const;
  return {
    ...finding,
    alternative: nextStep(
      'If the machine is gone, forget it',
      sh`skep host forget ${toHostReference({ id, name }, hosts.list())}`,
      forget,
    ),
  };
};

const listAbsentHosts = ({ clusters, hosts }: Deps, { kind, subject }: Finding): Host[] => {
  if (kind === 'AGENT_SILENT') return [hosts.find(subject.id) ?? []].flat();
  const cluster = kind === 'CLUSTER_UNREACHABLE' && clusters.find(subject.id);
  return cluster ? listManagers(cluster, hosts).flatMap(({ host }) => host ?? []) : [];
};

export const refineOutage = (deps: Deps, outage: Finding): Finding => {
  if (outage.kind === 'SWARM_ERROR') return refineSwarmError(deps, outage);
  const finding = outage.kind === 'AGENT_SILENT' ? offerForgetting(deps, outage) : outage;
  const { keyRotatedAt } = deps;
  if (!keyRotatedAt) return finding;
  const absent = listAbsentHosts(deps, finding);
  const hasOldKey = ({ lastSeenAt }: Host): boolean => lastSeenAt !== null && lastSeenAt < keyRotatedAt;
  if (absent.length === 0 || !absent.every(hasOldKey)) return finding;
  const isHost = finding.subject.kind === 'HOST';
  return {
    ...finding,
    cause: `${isHost ? 'it has not' : 'no agent of a manager has'} connected since the server’s key was rotated`,
    next: nextStep(
      `Print a line with the new key, and paste it on ${isHost ? finding.subject.name : 'each host'}`,
      'skep host add',
      stepView('ADD_HOST'),
    ),
  };
};
