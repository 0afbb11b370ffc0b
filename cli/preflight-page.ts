// What a preflight found, for people: the hosts, the matrix, what to do.

import type { ReadinessFieldsFragment } from './generated/documents.ts';
import { deriveOlderServerGroupKey } from './older-server.ts';
import { tableOf } from './print.ts';
import { inOneLine } from './printable.ts';

type Link = ReadinessFieldsFragment['links'][number];

/** `7946/udp`; ESP has no port. */
const wayOf = ({ port, protocol }: Link): string =>
  port === null ? protocol.toLowerCase() : `${port}/${protocol.toLowerCase()}`;

const isClosed = ({ result }: Link): boolean => result === 'CLOSED' || result === 'FILTERED';

/** Ways on which no answer came, each in a line. */
export const closedWays = ({ links }: ReadinessFieldsFragment): string[] =>
  links.filter(isClosed).map((link) => inOneLine(`${link.from.name} ${link.to.name} ${wayOf(link)}`));

/** Ways by TCP that could not be tested, each in a line: by UDP it is so of every member, whose engine holds the port. */
export const untestedWays = ({ links }: ReadinessFieldsFragment): string[] =>
  links
    .filter(({ result, protocol }) => result === 'UNTESTABLE' && protocol === 'TCP')
    .map((link) => inOneLine(`${link.from.name} ${link.to.name} ${wayOf(link)}`));

const clockOf = (aheadMs: number): string => {
  const ms = Math.abs(aheadMs);
  const span =
    ms < 1_000
      ? `${ms} ms`
      : ms < 3_600_000
        ? `${(ms / 1_000).toFixed(1)} s`
        : `${(ms / 3_600_000).toFixed(1)} h`;
  return `${span} ${aheadMs < 0 ? 'behind' : 'ahead'}`;
};

/** What is closed is not to be overlooked. */
const cellOf = (link: Link | undefined): string => {
  if (!link) return '';
  return isClosed(link) ? link.result : link.result.toLowerCase();
};

const matrixOf = (links: readonly Link[]): string => {
  const ways = [...new Set(links.map(wayOf))];
  const directions = new Map<string, Link[]>();
  for (const link of links) {
    const key = `${link.from.id} ${link.to.id}`;
    directions.set(key, [...(directions.get(key) ?? []), link]);
  }
  return tableOf(
    ['FROM', 'TO', ...ways],
    [...directions.values()].map((of) => [
      of[0]?.from.name ?? '',
      of[0]?.to.name ?? '',
      ...ways.map((way) => cellOf(of.find((link) => wayOf(link) === way))),
    ]),
  );
};

type Finding = ReadinessFieldsFragment['findings'][number];

/** Findings that differ only in the host are one, with the names of the other hosts. */
const findingsOf = ({ hosts, findings }: ReadinessFieldsFragment): string => {
  const groups = new Map<string, { first: Finding; also: string[] }>();
  for (const finding of findings) {
    const { severity, code, message, remedy, hostId, groupKey } = finding;
    const host = hosts.find(({ id }) => id !== null && id === hostId)?.name;
    const key = groupKey === undefined && host ? deriveOlderServerGroupKey(message, host) : groupKey;
    const same = JSON.stringify([severity, code, key ?? message, remedy]);
    const group = host === undefined ? undefined : groups.get(same);
    if (group && host !== undefined) group.also.push(host);
    else groups.set(same, { first: finding, also: [] });
  }
  return [...groups.values()]
    .map(({ first: { severity, code, message, remedy }, also }) =>
      [
        `${severity} ${code}: ${inOneLine(message)}`,
        ...(also.length === 0 ? [] : [`  The same on ${inOneLine(also.join(', '))}`]),
        ...(remedy === null ? [] : [`  ${inOneLine(remedy)}`]),
      ].join('\n'),
    )
    .join('\n');
};

export const preflightPage = (readiness: ReadinessFieldsFragment): string => {
  const { hosts, links, findings } = readiness;
  const isBlocked = findings.some(({ severity }) => severity === 'BLOCKS');
  const parts = [
    tableOf(
      ['HOST', 'ADDRESS', 'DATA PATH', 'ENGINE', 'CLOCK', 'MTU'],
      hosts.map(({ name, address, dataPathAddress, engineVersion, clockAheadMs, mtu }) => [
        name,
        address ?? 'none',
        dataPathAddress ?? 'none',
        engineVersion ?? '',
        clockAheadMs === null ? '' : clockOf(clockAheadMs),
        String(mtu ?? ''),
      ]),
    ),
  ];
  if (links.length > 0) parts.push(matrixOf(links));
  if (findings.length > 0) parts.push(findingsOf(readiness));
  const closed = closedWays(readiness).length;
  const untested = untestedWays(readiness).length;
  parts.push(
    [
      isBlocked ? 'Not ready for a swarm: fix the problems marked BLOCKS.' : 'No blocking problems found.',
      ...(closed === 0 ? [] : [`Closed connections: ${closed}.`]),
      ...(untested === 0 ? [] : [`Connections that could not be tested: ${untested}.`]),
    ].join(' '),
  );
  return parts.join('\n\n');
};
