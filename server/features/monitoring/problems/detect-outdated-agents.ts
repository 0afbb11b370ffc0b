// Detects agents that lack fixes: those older than the server, and those on an unsupported Node.js.
// Each cluster gets one note of each kind.

import { formatNames } from '../../../../shared/format-names.ts';
import { getHostClusterId, type Host, isRetiredAndOffline } from '../../../hosts/host.ts';
import { allowsUpdate } from '../../../hosts/update-agents.ts';
import { mutationStep, type NextStep, viewStep } from '../../../platform/next-step.ts';
import { isNodeEndOfLife } from '../../../platform/node-support.ts';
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

type NoteText = Pick<DetectedProblem, 'kind' | 'what' | 'cause' | 'next'>;

const createNotePerCluster = (
  hosts: readonly Host[],
  clusters: Pick<Clusters, 'find'>,
  describe: (members: readonly Host[]) => NoteText,
): DetectedProblem[] => {
  const active = hosts.filter((host) => !isRetiredAndOffline(host) && host.status !== 'REVOKED');
  const findCluster = (host: Host) => clusters.find(getHostClusterId(host) ?? '');
  return [...new Set(active.map(findCluster))].map((cluster) => ({
    severity: 'NOTE',
    clusterId: cluster?.id ?? null,
    subject: cluster
      ? { kind: 'CLUSTER', id: cluster.id, name: cluster.name }
      : { kind: 'SERVER', id: 'agents', name: 'agents' },
    since: null,
    graceMs: 0,
    ...describe(active.filter((host) => findCluster(host) === cluster)),
  }));
};

export const detectOutdatedAgents = (
  hosts: readonly Host[],
  clusters: Pick<Clusters, 'find'>,
  serverVersion: string,
): DetectedProblem[] =>
  createNotePerCluster(
    hosts.filter(({ report }) => report && compareVersions(report.agentVersion, serverVersion) < 0),
    clusters,
    (members) => {
      const names = formatNames(listNames(members));
      return {
        kind: 'AGENT_OUTDATED',
        what:
          members.length === 1 ? `the agent of ${names} is outdated` : `the agents of ${names} are outdated`,
        cause: `the server has version ${serverVersion}, and older agents lack its features and security fixes`,
        next: suggestAgentUpdate(members),
      };
    },
  );

export const detectUnsupportedRuntimes = (
  hosts: readonly Host[],
  clusters: Pick<Clusters, 'find'>,
  now: Date,
): DetectedProblem[] =>
  createNotePerCluster(
    hosts.filter(({ report }) => report?.runtimeVersion && isNodeEndOfLife(report.runtimeVersion, now)),
    clusters,
    (members) => {
      const names = formatNames(listNames(members));
      const majors = new Set(members.map(({ report }) => report?.runtimeVersion?.split('.')[0] ?? ''));
      return {
        kind: 'AGENT_RUNTIME_UNSUPPORTED',
        what:
          members.length === 1
            ? `the agent of ${names} runs on an unsupported Node.js`
            : `the agents of ${names} run on an unsupported Node.js`,
        cause: `the Node.js project no longer publishes security fixes for version ${formatNames([...majors].sort())}. Your distribution may still backport them`,
        next: viewStep(
          `Install a current long-term release of Node.js on ${names}. Then print an install command, and paste it there`,
          skep.addHosts(),
        ),
      };
    },
  );
