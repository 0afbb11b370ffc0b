// Detects agents that are older than the server, and so lack its fixes. Each cluster gets one note.

import { formatNames } from '../../../../shared/format-names.ts';
import { getHostClusterId, type Host, isRetiredAndOffline } from '../../../hosts/host.ts';
import { allowsUpdate } from '../../../hosts/update-agents.ts';
import { mutationStep, type NextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { compareVersions } from '../../../swarm/clusters/managers/suitable-managers.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { DetectedProblem } from './problem.ts';

const listNames = (hosts: readonly Host[]): string[] => hosts.map(({ name }) => name).sort();

export const suggestAgentUpdate = (hosts: readonly Host[]): NextStep => {
  const updatable = listNames(hosts.filter((host) => host.status === 'CONNECTED' && allowsUpdate(host)));
  return updatable.length > 0
    ? mutationStep(`Update ${formatNames(updatable)}`, skep.updateAgents(updatable))
    : viewStep(`Print an install command, and paste it on ${formatNames(listNames(hosts))}`, skep.addHosts());
};

export const detectOutdatedAgents = (
  hosts: readonly Host[],
  clusters: Pick<Clusters, 'find'>,
  serverVersion: string,
): DetectedProblem[] => {
  const outdated = hosts
    .filter((host) => !isRetiredAndOffline(host))
    .filter(
      ({ status, report }) =>
        status !== 'REVOKED' && report && compareVersions(report.agentVersion, serverVersion) < 0,
    );
  const findCluster = (host: Host) => clusters.find(getHostClusterId(host) ?? '');
  return [...new Set(outdated.map(findCluster))].map((cluster): DetectedProblem => {
    const members = outdated.filter((host) => findCluster(host) === cluster);
    const names = formatNames(listNames(members));
    return {
      kind: 'AGENT_OUTDATED',
      severity: 'NOTE',
      clusterId: cluster?.id ?? null,
      subject: cluster
        ? { kind: 'CLUSTER', id: cluster.id, name: cluster.name }
        : { kind: 'SERVER', id: 'agents', name: 'agents' },
      what:
        members.length === 1 ? `the agent of ${names} is outdated` : `the agents of ${names} are outdated`,
      since: null,
      cause: `the server has version ${serverVersion}, and older agents lack its features and security fixes`,
      next: suggestAgentUpdate(members),
      graceMs: 0,
    };
  });
};
