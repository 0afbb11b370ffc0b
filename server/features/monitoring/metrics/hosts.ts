// Gauges for hosts and their agents. Revoked hosts are excluded, and a retired one has no sample that alerts.
import { getHostClusterId, type Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { createGaugeFactory, gauge, type MetricSource, toEpochSeconds } from './family.ts';

export const createHostMetrics = (
  hosts: Pick<Hosts, 'list'>,
  clusters: Pick<Clusters, 'getUnrecordedSince'>,
): readonly MetricSource[] => {
  /** A host that seems up may have failed since the server's last write. */
  const toUpValue = ({ retiredAt }: Host, isUp: boolean): boolean | null =>
    (isUp ? clusters.getUnrecordedSince() : retiredAt) ? null : isUp;
  const baseLabels = ['cluster', 'host'];
  const listActiveHosts = () => hosts.list().filter(({ revokedAt }) => revokedAt === null);
  const getLabels = (host: Host) => ({ cluster: getHostClusterId(host) ?? '', host: host.id });
  const hostGauge = createGaugeFactory(baseLabels, listActiveHosts, getLabels);
  return [
    gauge(
      {
        name: 'skep_host_info',
        help: 'Always 1. Names and versions of a host; outside a swarm `cluster` is "".',
        labels: [...baseLabels, 'name', 'hostname', 'agent_version', 'engine_version'],
      },
      listActiveHosts,
      (host) => ({
        labels: {
          ...getLabels(host),
          name: host.name,
          hostname: host.report?.hostname ?? '',
          agent_version: host.report?.agentVersion ?? '',
          engine_version: host.report?.engine?.version ?? '',
        },
        value: 1,
      }),
    ),
    hostGauge(
      'skep_host_connected',
      '1: the agent is connected. Absent instead of 0 for a decommissioned host.',
      (host) => toUpValue(host, host.status === 'CONNECTED'),
    ),
    hostGauge(
      'skep_host_retired',
      '1: the host was decommissioned and has not joined again.',
      ({ retiredAt }) => retiredAt !== null,
    ),
    hostGauge(
      'skep_host_ephemeral',
      '1: its install command removes the host when it vanishes.',
      ({ isEphemeral }) => isEphemeral,
    ),
    hostGauge(
      'skep_host_quarantined',
      '1: the host is in quarantine.',
      ({ quarantine }) => quarantine !== null,
    ),
    hostGauge(
      'skep_host_engine_up',
      '1: the Docker Engine answers. Absent instead of 0 for a decommissioned host.',
      (host) => host.report && toUpValue(host, host.report.engine !== null),
    ),
    hostGauge(
      'skep_host_last_seen_timestamp_seconds',
      'When the agent last reported a change or disconnected.',
      ({ lastSeenAt }) => lastSeenAt && toEpochSeconds(lastSeenAt),
    ),
  ];
};
