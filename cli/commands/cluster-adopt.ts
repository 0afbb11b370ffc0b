// `skep cluster adopt`: lets Skep change an existing swarm, and prints what it found there.
import type { Command } from 'commander';
import { toSingleLine } from '../../shared/printable.ts';
import { plural } from '../../shared/wording.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import {
  AdoptClusterDocument,
  AdoptionReportDocument,
  type AdoptionReportFieldsFragment,
} from '../generated/documents.ts';
import { isUnknownQueryError } from '../older-server.ts';
import { resolveCluster } from '../resolve-names.ts';
import { performAction, reportResult, reportUnchanged } from '../run-action.ts';
import type { Session } from '../session.ts';
import type { ProtectionOptions } from '../swarm-settings.ts';
import { addProtectionFlags, toProtectionInput } from '../swarm-settings.ts';

type Report = AdoptionReportFieldsFragment;

const formatServices = ({ serviceCount, readError, stacks, blockedServices }: Report): string[] => {
  if (serviceCount === null) return [`The services were not checked: ${readError}`];
  if (serviceCount === 0) return ['Found no services.'];
  const stackList = stacks.map((stack) => `${stack.name} (${plural(stack.serviceCount, 'service')})`);
  return [
    `Found ${plural(serviceCount, 'service')}. Stacks: ${stackList.join(', ') || 'none'}`,
    blockedServices.length === 0
      ? 'Skep can change every service.'
      : `Skep cannot change ${plural(blockedServices.length, 'service')} yet:`,
    ...blockedServices.map(({ message }) => `  ${message}`),
  ];
};

const formatReport = (report: Report): string => {
  const { hostStep, permissionHint } = report;
  const nodes = report.nodesWithoutAgent.map(
    ({ hostname, isDown }) => `${hostname}${isDown ? ' (down)' : ''}`,
  );
  return [
    ...formatServices(report),
    ...(nodes.length > 0 ? [`Nodes without an agent (no logs, shells or usage): ${nodes.join(', ')}`] : []),
    ...(hostStep ? [`${hostStep.text}:`, `  ${hostStep.command}`] : []),
    ...(permissionHint ? [`You lack a permission: ${permissionHint}`] : []),
  ]
    .map(toSingleLine)
    .join('\n');
};

/** Returns null for servers up to 0.2.0. */
const fetchReport = async (session: Session, cluster: string): Promise<Report | null> => {
  try {
    return (await session.request(AdoptionReportDocument, { cluster })).adoptionReport;
  } catch (error) {
    if (!isUnknownQueryError(error)) throw error;
    return null;
  }
};

export const addClusterAdopt = (runtime: CliRuntime, cluster: Command): void => {
  addSubcommand<{ name?: string; caDigest?: string; approve?: boolean } & ProtectionOptions>(
    runtime,
    cluster,
    'adopt [cluster]',
    {
      summary: 'Allow Skep to manage an existing cluster; default: the only cluster',
      isAction: true,
      examples: [
        'cluster adopt --dry-run',
        'cluster adopt --name shop --protect',
        'cluster adopt --approve',
        'cluster adopt ou2j1kz7yt0lw7i9x5f3hnq8v --name shop',
      ],
    },
    (command) =>
      addProtectionFlags(command)
        .option('--name <name>', 'new name')
        .option('--ca-digest <digest>', 'expected SHA-256 digest (hex) of the root certificate')
        .option('--approve', 'approve what the running stacks use, except what amounts to root'),
    async (session, [ref], options) => {
      const { id, name } = await resolveCluster(session, ref);
      const adoptionReport = await fetchReport(session, id);
      const input = {
        cluster: id,
        name: options.name,
        caDigest: options.caDigest,
        ...toProtectionInput(options),
      };
      const { operation, payload, printedWarnings } = await performAction(
        session,
        AdoptClusterDocument,
        input,
        options,
      );
      const result = { operation, payload: { ...payload, adoptionReport }, printedWarnings };
      const status = await reportResult(session, result, () => [options.name ?? name]);
      reportUnchanged(session, [operation]);
      // Scripts read the name of the adopted cluster from standard output.
      const print = options.dryRun ? session.out : session.err;
      if (adoptionReport && status === 'succeeded' && session.format !== 'json' && !session.quiet)
        print(formatReport(adoptionReport));
      if (status !== 'succeeded') return status;
      return (await import('../approvals/adoption-offer.ts')).offerApprovals(session, id, options);
    },
  );
};
