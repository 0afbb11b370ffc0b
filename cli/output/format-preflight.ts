// Formats a preflight result for the terminal: the hosts, the connectivity matrix and the findings.

import { toSingleLine } from '../../shared/printable.ts';
import type { ReadinessFieldsFragment } from '../generated/documents.ts';
import { deriveOlderServerGroupKey } from '../older-server.ts';
import { formatTable } from './print.ts';

type Link = ReadinessFieldsFragment['links'][number];

/** Returns `7946/udp`, or only the protocol for ESP, which has no port. */
const formatPort = ({ port, protocol }: Link): string =>
  port === null ? protocol.toLowerCase() : `${port}/${protocol.toLowerCase()}`;

const isClosed = ({ result }: Link): boolean => result === 'CLOSED' || result === 'FILTERED';

/** Returns one line for each link that is closed or filtered. */
export const listClosedLinks = ({ links }: ReadinessFieldsFragment): string[] =>
  links.filter(isClosed).map((link) => toSingleLine(`${link.from.name} ${link.to.name} ${formatPort(link)}`));

const gossipPort = 7_946;

const hasFinding = ({ findings }: ReadinessFieldsFragment, code: string): boolean =>
  findings.some((finding) => finding.code === code);

const isInconclusive = (readiness: ReadinessFieldsFragment): boolean =>
  hasFinding(readiness, 'DATA_PATH_INCONCLUSIVE');

/**
 * Returns one line for each link that should have been tested and was not. That excludes most UDP links to swarm
 * members, whose engines hold the ports.
 */
export const listUntestedLinks = (readiness: ReadinessFieldsFragment): string[] =>
  readiness.links
    .filter(
      ({ result, protocol, port }) =>
        result === 'UNTESTABLE' &&
        (protocol === 'TCP' || (protocol === 'UDP' && port !== gossipPort && isInconclusive(readiness))),
    )
    .map((link) => toSingleLine(`${link.from.name} ${link.to.name} ${formatPort(link)}`));

const formatClockOffset = (aheadMs: number): string => {
  const ms = Math.abs(aheadMs);
  const span =
    ms < 1_000
      ? `${ms} ms`
      : ms < 3_600_000
        ? `${(ms / 1_000).toFixed(1)} s`
        : `${(ms / 3_600_000).toFixed(1)} h`;
  return `${span} ${aheadMs < 0 ? 'behind' : 'ahead'}`;
};

/** Closed links are printed in uppercase so that they stand out. */
const formatCell = (link: Link | undefined): string => {
  if (!link) return '';
  return isClosed(link) ? link.result : link.result.toLowerCase();
};

const formatMatrix = (links: readonly Link[]): string => {
  const ports = [...new Set(links.map(formatPort))];
  const directions = new Map<string, Link[]>();
  for (const link of links) {
    const key = `${link.from.id} ${link.to.id}`;
    directions.set(key, [...(directions.get(key) ?? []), link]);
  }
  return formatTable(
    ['FROM', 'TO', ...ports],
    [...directions.values()].map((directionLinks) => [
      directionLinks[0]?.from.name ?? '',
      directionLinks[0]?.to.name ?? '',
      ...ports.map((port) => formatCell(directionLinks.find((link) => formatPort(link) === port))),
    ]),
  );
};

type ReadinessFinding = ReadinessFieldsFragment['findings'][number];

/** Findings that differ only in the host are merged into one that lists the other hosts. */
const formatFindings = ({ hosts, findings }: ReadinessFieldsFragment): string => {
  const groups = new Map<string, { first: ReadinessFinding; otherHosts: string[] }>();
  for (const finding of findings) {
    const { severity, code, message, remedy, hostId, groupKey } = finding;
    const host = hosts.find(({ id }) => id !== null && id === hostId)?.name;
    const key = groupKey === undefined && host ? deriveOlderServerGroupKey(message, host) : groupKey;
    const groupId = JSON.stringify([severity, code, key ?? message, remedy]);
    const group = host === undefined ? undefined : groups.get(groupId);
    if (group && host !== undefined) group.otherHosts.push(host);
    else groups.set(groupId, { first: finding, otherHosts: [] });
  }
  return [...groups.values()]
    .map(({ first: { severity, code, message, remedy }, otherHosts }) =>
      [
        `${severity} ${code}: ${toSingleLine(message)}`,
        ...(otherHosts.length === 0 ? [] : [`  The same on ${toSingleLine(otherHosts.join(', '))}`]),
        ...(remedy === null ? [] : [`  ${toSingleLine(remedy)}`]),
      ].join('\n'),
    )
    .join('\n');
};

const formatVerdict = (readiness: ReadinessFieldsFragment): string => {
  if (readiness.findings.some(({ severity }) => severity === 'BLOCKS'))
    return 'Not ready for a swarm: fix the problems marked BLOCKS.';
  if (isInconclusive(readiness))
    return 'Inconclusive: overlay networks may lose traffic. Run the manual test.';
  return hasFinding(readiness, 'DATA_PATH_NOT_TESTED')
    ? 'No blocking problems found, but the data path was not tested: overlay networks may lose traffic. Run the manual test.'
    : 'No blocking problems found.';
};

export const formatPreflight = (readiness: ReadinessFieldsFragment): string => {
  const { hosts, links, findings } = readiness;
  const sections = [
    formatTable(
      ['HOST', 'ADDRESS', 'DATA PATH', 'ENGINE', 'CLOCK', 'MTU'],
      hosts.map(({ name, address, dataPathAddress, engineVersion, clockAheadMs, mtu }) => [
        name,
        address ?? 'none',
        dataPathAddress ?? 'none',
        engineVersion ?? '',
        clockAheadMs === null ? '' : formatClockOffset(clockAheadMs),
        String(mtu ?? ''),
      ]),
    ),
  ];
  if (links.length > 0) sections.push(formatMatrix(links));
  if (findings.length > 0) sections.push(formatFindings(readiness));
  const closed = listClosedLinks(readiness).length;
  const untested = listUntestedLinks(readiness).length;
  sections.push(
    [
      formatVerdict(readiness),
      ...(closed === 0 ? [] : [`Closed connections: ${closed}.`]),
      ...(untested === 0 ? [] : [`Connections that could not be tested: ${untested}.`]),
    ].join(' '),
  );
  return sections.join('\n\n');
};
