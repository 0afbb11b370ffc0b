// Resolves a document's node entries to hosts. An entry that names a host takes precedence over entries that
// match it.
import { isSameMachine, suggestName } from '../../../shared/similar-names.ts';
import { type Host, isRetiredAndOffline } from '../../hosts/host.ts';
import { Failure } from '../../platform/failure.ts';
import { remedies } from '../../platform/remedies.ts';
import type { FleetDocument, NodeEntry } from './document.ts';

export type DeclaredHost = { host: Host; entry: NodeEntry };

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

/** The host of an install line that joins chooses its own name and engine labels, so no pattern makes it a manager. */
const matchesHost = ({ match, role }: NodeEntry, { name, report, autoJoin }: Host): boolean =>
  match !== null &&
  !(autoJoin && role === 'MANAGER') &&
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
    throw new Failure(
      'BAD_USER_INPUT',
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

const findNamedHost = (hosts: readonly Host[], { host: ref, line }: NodeEntry): Host => {
  const found = hosts.find(({ id }) => id === ref) ?? hosts.find(({ name }) => name === ref);
  if (found) return found;
  const all = hosts.filter(({ name }) => isSameMachine(name, ref ?? ''));
  const active = all.filter(({ retiredAt }) => !retiredAt);
  const similar = active.length > 0 ? active : all;
  if (similar[0] && similar.length === 1) return similar[0];
  const suggestion = suggestName(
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
export const resolveDeclaredHosts = (
  { nodes }: FleetDocument,
  hosts: readonly Host[],
): readonly DeclaredHost[] => {
  const namedEntries = new Map<string, NodeEntry>();
  for (const entry of nodes.filter(({ host }) => host !== null)) {
    const { id, name } = findNamedHost(hosts, entry);
    const earlier = namedEntries.get(id);
    if (earlier)
      throw new Failure(
        'BAD_USER_INPUT',
        `document: line ${entry.line} repeats host ${name} from line ${earlier.line}`,
        'remove one of them',
      );
    namedEntries.set(id, entry);
  }
  const found = new Map<string, DeclaredHost>();
  for (const entry of nodes)
    for (const host of hosts) {
      const namedEntry = namedEntries.get(host.id);
      if (namedEntry === entry) found.set(host.id, { host, entry });
      if (namedEntry || isRetiredAndOffline(host) || !matchesHost(entry, host)) continue;
      const earlier = found.get(host.id)?.entry;
      found.set(host.id, { host, entry: earlier ? mergeEntries(host, earlier, entry) : entry });
    }
  return [...found.values()];
};
