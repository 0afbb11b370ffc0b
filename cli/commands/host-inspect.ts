// `skep host inspect`: shows a host with the nodes that it has been.
import type { Command } from 'commander';
import { toSingleLine } from '../../shared/printable.ts';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  ClusterNamesDocument,
  type HostFieldsFragment,
  HostPastDocument,
  type HostPastQuery,
} from '../generated/documents.ts';
import { findUnknownCoordinate } from '../older-server.ts';
import { capitalize, formatTable, formatTimeAgo } from '../output/print.ts';
import { getHostAddress, resolveHosts } from '../resolve-names.ts';
import type { Session } from '../session.ts';

type InspectedHost = HostFieldsFragment & Partial<NonNullable<HostPastQuery['host']>>;

/** Servers up to 0.3.0 do not have the past of a host. */
const fetchPast = async (session: Session, id: string): Promise<HostPastQuery['host']> => {
  try {
    return (await session.request(HostPastDocument, { id })).host;
  } catch (error) {
    if (findUnknownCoordinate(error) === 'Host.memberships') return null;
    throw error;
  }
};

export const formatHostStatus = ({ status, retiredAt, isEphemeral }: HostFieldsFragment): string => {
  const notes = [...(isEphemeral ? ['ephemeral'] : []), ...(retiredAt ? ['retired'] : [])];
  return `${capitalize(status)}${notes.length > 0 ? ` (${notes.join(', ')})` : ''}`;
};

/** The newest change has the current value, even if the engine still advertises an earlier address. */
const formatRenames = ({ renames = [] }: InspectedHost, field: 'HOSTNAME' | 'ADDRESS'): string | null => {
  const changes = renames.filter((rename) => rename.field === field);
  const earlier = changes.map(({ old, at }) => `${old} until ${formatTimeAgo(at)}`);
  return changes[0] ? `${changes[0].new} (was ${earlier.join(', ')})` : null;
};

const formatHost = (host: InspectedHost, clusterNames: ReadonlyMap<string, string>): string => {
  const { retiredAt, replaces = [], memberships = [] } = host;
  const facts = Object.entries({
    ID: host.id,
    Name: host.name,
    Hostname: formatRenames(host, 'HOSTNAME') ?? host.hostname,
    Address: formatRenames(host, 'ADDRESS') ?? getHostAddress(host),
    Status: formatHostStatus(host),
    Retired: retiredAt && `${formatTimeAgo(retiredAt)}, until it joins a swarm again`,
    Ephemeral:
      host.isEphemeral &&
      'its install command removes it when it is gone, unless it has data, is a manager or was joined outside Skep',
    Engine: host.engine?.version,
    Agent: host.agentVersion,
    Replaces: replaces
      .map(({ id, name, replacedAt }) => `${name} (${id}, ${formatTimeAgo(replacedAt)})`)
      .join(', '),
  }).flatMap(([name, value]) => (value ? `${`${name}:`.padEnd(11)}${toSingleLine(value)}` : []));
  const rows = memberships.map(({ nodeId, clusterId, role, availability, labels, joinedAt, leftAt }) => [
    nodeId,
    clusterNames.get(clusterId) ?? clusterId,
    capitalize(role ?? ''),
    capitalize(availability ?? ''),
    labels.map(({ key, value }) => `${key}=${value}`).join(', '),
    joinedAt ? formatTimeAgo(joinedAt) : '',
    leftAt ? formatTimeAgo(leftAt) : '',
  ]);
  const headings = ['NODE', 'CLUSTER', 'ROLE', 'AVAILABILITY', 'LABELS', 'JOINED', 'LEFT'];
  return [...facts, ...(rows.length > 0 ? ['', formatTable(headings, rows)] : [])].join('\n');
};

export const addHostInspect = (runtime: CliRuntime, host: Command): void => {
  addSubcommand(
    runtime,
    host,
    'inspect <host...>',
    {
      summary: 'Show hosts with the nodes that they have been, and the hosts that they replaced',
      aliases: ['show'],
      examples: ['host inspect cloud02', 'host inspect cloud02 --format json'],
    },
    noOptions,
    async (session, names) => {
      const hosts: InspectedHost[] = await Promise.all(
        (await resolveHosts(session, names)).map(async (found) => ({
          ...found,
          ...(await fetchPast(session, found.id)),
        })),
      );
      if (session.format === 'json') session.out(JSON.stringify(hosts, null, 2));
      else if (session.quiet) for (const { id } of hosts) session.out(id);
      else {
        const { clusters } = await session.request(ClusterNamesDocument, {});
        const clusterNames = new Map(clusters.map(({ id, name }) => [id, name]));
        session.out(hosts.map((found) => formatHost(found, clusterNames)).join('\n\n'));
      }
      return 'succeeded';
    },
  );
};
