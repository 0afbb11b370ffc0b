// `skep cluster advice` and `skep cluster recover`, for a cluster whose quorum is at risk or lost.
import type { Command } from 'commander';
import { sh } from '../../shared/shell-quote.ts';
import { clusterNotFoundError, usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { ClusterAdviceDocument, RecoverClusterDocument } from '../generated/documents.ts';
import { translateLegacyText } from '../legacy-wording.ts';
import { formatAdvice, formatRecoveryPlan } from '../output/format-recovery.ts';
import { resolveCluster, resolveHostsOrSelected } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';

type AddressOptions = { advertiseAddr?: string; listenAddr?: string; dataPathAddr?: string };

const describeDissolved = (name: string): string =>
  `Cluster ${name} was shut down: it has no nodes and runs no tasks. To restore it in a new swarm, or to continue with that, run skep swarm init if necessary, and then: ${sh`skep cluster rebuild ${name} --into NEW --confirm ${name}`}`;

/** @param cluster the `skep cluster` command group */
export const addClusterRecovery = (runtime: CliRuntime, cluster: Command): void => {
  addSubcommand(
    runtime,
    cluster,
    'advice [cluster]',
    {
      summary: 'Show how to restore a weak quorum, or a cluster that lost managers',
      examples: ['cluster advice', 'cluster advice shop --format json'],
    },
    noOptions,
    async (session, [ref]) => {
      const { id, name } = await resolveCluster(session, ref);
      const { cluster: found } = await session.request(ClusterAdviceDocument, { id });
      if (!found) throw clusterNotFoundError(ref ?? id);
      // Servers up to 0.4.0 have only the text.
      const { advice, adviceCause } = found.quorum;
      const isDissolved = found.state === 'DISSOLVED';
      if (session.format === 'json') session.out(JSON.stringify(found, null, 2));
      else if (isDissolved) session.out(describeDissolved(name));
      else if (advice !== null)
        session.out(adviceCause ? formatAdvice(adviceCause, found.quorum) : translateLegacyText(advice));
      else if (!session.quiet) session.out('Nothing to do: the quorum is fine.');
      if (found.recoveryPlan && session.format !== 'json')
        session.out(formatRecoveryPlan(found.recoveryPlan));
      return advice === null && !isDissolved ? 'succeeded' : 'differs';
    },
  );

  addSubcommand<AddressOptions & { host?: string; confirm?: string }>(
    runtime,
    cluster,
    'recover <cluster>',
    {
      summary:
        'Restart a cluster from one manager after most managers are lost for good; run skep cluster advice first',
      isAction: true,
      examples: [
        "cluster recover shop --host cloud01 --confirm shop --reason 'two disks died'",
        'cluster recover shop --host cloud01 --confirm shop --dry-run',
      ],
    },
    (command) =>
      command
        .requiredOption('--confirm <name>', 'repeat the cluster name to confirm')
        .option('--host <host>', 'manager to restart from; default: --on')
        .option('--advertise-addr <address>', 'advertised address; default: unchanged')
        .option('--listen-addr <address>', 'listen address')
        .option('--data-path-addr <address>', 'address for container traffic'),
    async (session, [ref], options) => {
      const { confirm = '', advertiseAddr, listenAddr, dataPathAddr } = options;
      if (options.reason === undefined && !options.dryRun)
        throw usageError('--reason is required.', "Add --reason '…'; it is saved in the audit log");
      const { id, name } = await resolveCluster(session, ref);
      const [host] = await resolveHostsOrSelected(
        session,
        options.host === undefined ? undefined : [options.host],
      );
      const input = {
        cluster: id,
        host: host?.id ?? '',
        confirm,
        advertiseAddr,
        listenAddr,
        dataPathAddr,
      };
      return runAction(session, RecoverClusterDocument, input, options, () => [name]);
    },
  );
};
