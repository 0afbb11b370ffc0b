// `skep service pin` and `skep service unpin`.
import type { Command } from 'commander';
import { toSingleLine } from '../../shared/printable.ts';
import { usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  PinServiceDocument,
  UnpinnedServicesDocument,
  UnpinServiceDocument,
} from '../generated/documents.ts';
import { formatSteps } from '../output/format-finding.ts';
import { fetchAllPages } from '../pagination.ts';
import { resolveCluster } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import { runActionForEach } from '../run-sequence.ts';
import type { Session } from '../session.ts';
import { collectText, parseDuration } from '../values.ts';

/** Returns the names of the services that `--all` pins, and prints why the server skips the others. */
const selectUnpinned = async (session: Session, cluster: string): Promise<string[]> => {
  const services = await fetchAllPages(
    async (after) => (await session.request(UnpinnedServicesDocument, { cluster, after })).services,
  );
  for (const { unpinnedData } of services) {
    if (unpinnedData?.note) session.err(`Warning: ${toSingleLine(unpinnedData.note)}`);
    if (!unpinnedData?.skipReason || (session.quiet && !unpinnedData.isAtRisk)) continue;
    session.err(`Skipped: ${toSingleLine(unpinnedData.message)}`);
    for (const line of formatSteps(unpinnedData)) session.err(line);
  }
  const names = services
    .filter(({ unpinnedData }) => unpinnedData?.skipReason === null)
    .map(({ name }) => name);
  if (names.length === 0 && !session.quiet) session.err('No service to pin.');
  return names;
};

export const addServicePins = (runtime: CliRuntime, service: Command): void => {
  addSubcommand<{ all?: boolean; host?: string[]; deadline?: number }>(
    runtime,
    service,
    'pin [service...]',
    {
      summary: 'Keep a service on the hosts that have its data',
      isAction: true,
      examples: ['service pin db', 'service pin --all', 'service pin db --host web-2 --dry-run'],
    },
    (command) =>
      command
        .option('-a, --all', 'pin each service with local data, and name those that are skipped')
        .option(
          '--host <host>',
          'host to pin it to; may be repeated; default: those with its data',
          collectText,
        )
        .option('--deadline <duration>', 'time limit; default 10m', parseDuration),
    async (session, services, options) => {
      if (options.all && (services.length > 0 || options.host))
        throw usageError('--all cannot be combined with a service or --host.');
      if (!options.all && services.length === 0) throw usageError('Name a service, or use --all.');
      const { id: cluster } = await resolveCluster(session);
      const hosts = options.host?.flatMap((names) => names.split(',')).filter(Boolean);
      const names = options.all ? await selectUnpinned(session, cluster) : services;
      const input = { cluster, hosts, deadlineSeconds: options.deadline };
      return runActionForEach(session, PinServiceDocument, names, options, (service) => ({
        ...input,
        service,
      }));
    },
  );
  addSubcommand(
    runtime,
    service,
    'unpin <service>',
    { summary: 'Let a pinned service run on any node again', isAction: true, examples: ['service unpin db'] },
    noOptions,
    async (session, [name = ''], options) => {
      const { id: cluster } = await resolveCluster(session);
      return runAction(session, UnpinServiceDocument, { cluster, service: name }, options, () => [name]);
    },
  );
};
