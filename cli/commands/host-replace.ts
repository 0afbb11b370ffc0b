// `skep host replace`: a new machine takes the place of one that is gone.
import type { Command } from 'commander';
import { toSingleLine } from '../../shared/printable.ts';
import { CliError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import {
  EnrolmentsDocument,
  type HostFieldsFragment,
  LastNodeSettingsDocument,
  type NodeRole,
  ReplaceHostDocument,
} from '../generated/documents.ts';
import { formatTimeAgo } from '../output/print.ts';
import { fetchAllHosts, getHostAddress, pickHostToRemove } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import type { Session } from '../session.ts';
import { parseEnum } from '../values.ts';

/** The server resolves the others: a repeated command has names and ids that no host has any longer. */
const findHost = (hosts: readonly HostFieldsFragment[], reference: string): HostFieldsFragment | null => {
  try {
    return pickHostToRemove(hosts, reference);
  } catch (error) {
    if (error instanceof CliError && error.code === 'NOT_FOUND') return null;
    throw error;
  }
};

/** Anyone with an install command can choose a hostname, so the reader needs more to recognize the machine. */
const describeNewHost = async (session: Session, host: HostFieldsFragment): Promise<string> => {
  // The caller may lack host:enrol.
  const response = await session.request(EnrolmentsDocument, { onlyOpen: false }).catch(() => null);
  const line = response?.enrolments.find(({ hosts }) => hosts.some(({ id }) => id === host.id));
  const origin = line
    ? ` with the install command ${line.id}${line.createdBy ? ` of ${line.createdBy.name}` : ''}`
    : '';
  return `New host: ${host.name} at ${getHostAddress(host) ?? 'an unknown address'}, enrolled ${formatTimeAgo(host.enrolledAt)}${origin}`;
};

const describeOldHost = async (session: Session, { id, name }: HostFieldsFragment): Promise<string> => {
  // An older server lacks this field, and the mutation then says so.
  const response = await session.request(LastNodeSettingsDocument, { id }).catch(() => null);
  const { role, availability, labels = [] } = response?.host?.memberships[0] ?? {};
  const settings = [
    ...[role, availability].flatMap((value) => value?.toLowerCase() ?? []),
    ...(labels.length > 0 ? [`labels ${labels.map(({ key, value }) => `${key}=${value}`).join(' ')}`] : []),
  ];
  return `Old host: ${[name, ...settings].join(', ')}`;
};

/** @param host the `skep host` command group */
export const addHostReplace = (runtime: CliRuntime, host: Command): void => {
  addSubcommand<{ role?: NodeRole }>(
    runtime,
    host,
    'replace <old> <new>',
    {
      summary: 'Let a new host take the name, labels and availability of one that is gone',
      isAction: true,
      examples: ['host replace cloud04 cloud04-2 --dry-run', 'host replace cloud01 cloud01-2 --role manager'],
    },
    (command) =>
      command.option('--role <role>', 'role: worker (default) or manager', parseEnum('WORKER', 'MANAGER')),
    async (session, [oldRef = '', newRef = ''], { role, ...options }) => {
      const hosts = await fetchAllHosts(session);
      const replacement = findHost(hosts, newRef);
      // The new machine often has the name of the old one as its hostname.
      const old =
        findHost(
          hosts.filter((other) => other !== replacement),
          oldRef,
        ) ?? findHost(hosts, oldRef);
      if (old && replacement && old !== replacement && !session.quiet)
        for (const line of await Promise.all([
          describeOldHost(session, old),
          describeNewHost(session, replacement),
        ]))
          session.err(toSingleLine(line));
      // A retry with an idempotency key must send the same input, although the names have changed.
      const toInput = (found: HostFieldsFragment | null, reference: string): string =>
        found && found.name !== reference ? found.id : reference;
      const input = { hostId: toInput(old, oldRef), replacementId: toInput(replacement, newRef), role };
      return runAction(session, ReplaceHostDocument, input, options, ({ targets }) =>
        targets.slice(0, 1).map(({ name }) => name),
      );
    },
  );
};
