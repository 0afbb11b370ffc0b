// Resolves a document's node entries to hosts. An entry that names a host takes precedence over entries that
// match it.
import { isSameMachine, suggestMachineName } from '../../../../shared/similar-names.ts';
import { type Host, isRetiredAndOffline } from '../../../hosts/host.ts';
import { Failure, invalidInput } from '../../../platform/failure.ts';
import { remedies } from '../../../platform/remedies.ts';
import type { FleetDocument, NodeEntry } from './document.ts';

export type DeclaredHost = { host: Host; entry: NodeEntry };

/** `skipped` has the hosts of joining install commands that an entry fits only by what their machines can choose. */
export type HostSelection = { declared: DeclaredHost[]; skipped: DeclaredHost[] };

/** Whether the text matches a pattern in which `*` stands for any characters. */
export const matchesPattern = (pattern: string, text: string): boolean => {
  const [first = '', ...others] = pattern.split('*');
  const last = others.pop();
  if (last === undefined) return text === first;
  if (!text.startsWith(first)) return false;
  let offset = first.length;
  for (const part of others) {
    const found = text.indexOf(part, offset);
    if (found < 0) return false;
    offset = found + part.length;
  }
  return text.length - last.length >= offset && text.endsWith(last);
};

/** An install command that joins may leak, and its holder controls the names and engine labels of its hosts. */
const hasTrustedName = ({ autoJoin }: Host): boolean => !autoJoin || autoJoin.isNamedByUser === true;

const maySelect = (entry: NodeEntry, host: Host): boolean => {
  const { match, role } = entry;
  if (!host.autoJoin || entry.host === host.id) return true;
  if (!hasTrustedName(host)) return false;
  return match === null || (role !== 'MANAGER' && Object.keys(match.engineLabels).length === 0);
};

const matchesHost = ({ match }: NodeEntry, { name, report }: Host): boolean =>
  match !== null &&
  (match.name === null || matchesPattern(match.name, name)) &&
  Object.entries(match.engineLabels).every(([key, value]) =>
    report?.engine?.labels.includes(`${key}=${value}`),
  );

const findConflict = (entry: NodeEntry, other: NodeEntry): string | null => {
  for (const field of ['role', 'availability', 'advertiseAddr', 'listenAddr', 'dataPathAddr'] as const)
    if (entry[field] !== other[field]) return field;
  const getLabelValue = ({ labels, withoutLabels }: NodeEntry, key: string): string | null | undefined =>
    withoutLabels.includes(key) ? null : labels.find((label) => label.key === key)?.value;
  const keys = [...entry.labels.map(({ key }) => key), ...entry.withoutLabels];
  const conflictingKey = keys.find((key) => {
    const [value, otherValue] = [getLabelValue(entry, key), getLabelValue(other, key)];
    return otherValue !== undefined && value !== otherValue;
  });
  return conflictingKey === undefined ? null : `labels.${conflictingKey}`;
};

const mergeEntries = (host: Host, entry: NodeEntry, other: NodeEntry): NodeEntry => {
  const conflict = findConflict(entry, other);
  if (conflict)
    throw invalidInput(
      'document',
      `document: lines ${entry.line} and ${other.line} both match host ${host.name}, but differ in ${conflict}`,
      'add an entry with `host` for it; it overrides `match`',
    );
  const labels = new Map([...entry.labels, ...other.labels].map((label) => [label.key, label]));
  return {
    ...entry,
    labels: [...labels.values()],
    withoutLabels: [...new Set([...entry.withoutLabels, ...other.withoutLabels])],
  };
};

const listByName = (hosts: readonly Host[], ref: string): Host[] => {
  const found = hosts.find(({ name }) => name === ref);
  if (found) return [found];
  const all = hosts.filter(({ name }) => isSameMachine(name, ref));
  const active = all.filter(({ retiredAt }) => !retiredAt);
  return active.length > 0 ? active : all;
};

/** Maps the ids and the trusted names to their hosts. An id wins over a name. */
const mapHostsByExactRef = (hosts: readonly Host[]): Map<string | null, Host> =>
  new Map([
    ...hosts.filter(hasTrustedName).map((host) => [host.name, host] as const),
    ...hosts.map((host) => [host.id, host] as const),
  ]);

const findHostBySimilarName = (hosts: readonly Host[], { host: ref, line }: NodeEntry): Host => {
  // A machine that chooses its name must not take the entry away from another host.
  const trusted = listByName(hosts.filter(hasTrustedName), ref ?? '');
  const similar = trusted.length > 0 ? trusted : listByName(hosts, ref ?? '');
  if (similar[0] && similar.length === 1) return similar[0];
  const suggestion = suggestMachineName(
    ref ?? '',
    hosts.map(({ name }) => name),
  );
  throw new Failure(
    similar.length > 1 ? 'AMBIGUOUS_REFERENCE' : 'NOT_FOUND',
    similar.length > 1
      ? `${ref} in line ${line} of the document matches several hosts: ${similar.map(({ name }) => name).join(', ')}`
      : `no host ${ref}, from line ${line} of the document`,
    suggestion === null ? remedies.listHosts : `did you mean ${suggestion}?`,
  );
};

/**
 * Returns the hosts in document order, and by name where an entry matches several.
 * @param hosts sorted by name.
 * @throws Failure NOT_FOUND for an unknown host, or BAD_USER_INPUT.
 */
export const resolveDeclaredHosts = ({ nodes }: FleetDocument, hosts: readonly Host[]): HostSelection => {
  const namedEntries = new Map<string, NodeEntry>();
  const namedHosts = new Map<NodeEntry, Host>();
  const skipped: DeclaredHost[] = [];
  const hostsByRef = mapHostsByExactRef(hosts);
  for (const entry of nodes.filter(({ host }) => host !== null)) {
    const host = hostsByRef.get(entry.host) ?? findHostBySimilarName(hosts, entry);
    if (!maySelect(entry, host)) {
      skipped.push({ host, entry });
      continue;
    }
    const { id, name } = host;
    const earlier = namedEntries.get(id);
    if (earlier)
      throw invalidInput(
        'document',
        `document: line ${entry.line} repeats host ${name} from line ${earlier.line}`,
        'remove one of them',
      );
    namedEntries.set(id, entry);
    namedHosts.set(entry, host);
  }
  const found = new Map<string, DeclaredHost>();
  for (const entry of nodes) {
    const namedHost = namedHosts.get(entry);
    if (namedHost) found.set(namedHost.id, { host: namedHost, entry });
    if (entry.match === null) continue;
    for (const host of hosts) {
      if (namedEntries.has(host.id) || isRetiredAndOffline(host) || !matchesHost(entry, host)) continue;
      if (!maySelect(entry, host)) {
        skipped.push({ host, entry });
        continue;
      }
      const earlier = found.get(host.id)?.entry;
      found.set(host.id, { host, entry: earlier ? mergeEntries(host, earlier, entry) : entry });
    }
  }
  return { declared: [...found.values()], skipped };
};
