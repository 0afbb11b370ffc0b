// `skep cluster what-if`: shows what the loss of nodes would do, and changes nothing.

import type { Command } from 'commander';
import { formatNames } from '../../shared/format-names.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { sh } from '../../shared/shell-quote.ts';
import { describeQuorumAfter, summarizeHarm } from '../../shared/what-if-wording.ts';
import { clusterNotFoundError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { SingleFailuresDocument, WhatIfDocument, type WhatIfQuery } from '../generated/documents.ts';
import { formatServiceImpacts } from '../output/format-impact.ts';
import { formatTable } from '../output/print.ts';
import { resolveCluster, resolveNodeRefs } from '../resolve-names.ts';
import type { Session } from '../session.ts';
import { collectText, parseLabel, parsePositiveCount } from '../values.ts';

type Options = { lose?: string[]; label?: string[]; limit?: number };

const defaultLimit = 20;
/** The ranking has no pages. */
const maxLimit = 1_000;

const formatUnchecked = (unchecked: readonly string[]): string[] =>
  unchecked.length === 0 ? [] : [`Not checked: ${toSingleLine(formatNames([...new Set(unchecked)]))}`];

const formatLoss = (result: NonNullable<WhatIfQuery['whatIf']>): string => {
  const { lostNodes, quorumAfter, services, unaffectedServices, unchecked, storedData = [] } = result;
  return [
    `Without ${toSingleLine(formatNames(lostNodes.map(({ hostname }) => hostname)))}:`,
    describeQuorumAfter(quorumAfter),
    ...(services.length > 0 ? ['', formatServiceImpacts(services), ''] : []),
    `Unaffected services: ${unaffectedServices}`,
    ...(storedData.length > 0 ? ['Data that stays there:'] : []),
    ...storedData.map(({ summary }) => `  ${toSingleLine(summary)}`),
    ...[...new Set(storedData.flatMap(({ isMovable, serviceName }) => (isMovable && serviceName) || []))].map(
      (name) => toSingleLine(sh`To move its volumes to another node: skep service move ${name}`),
    ),
    ...formatUnchecked(unchecked),
  ].join('\n');
};

const printRanking = async (session: Session, cluster: string, first: number): Promise<void> => {
  const { singleFailures } = await session.request(SingleFailuresDocument, { cluster, first });
  if (!singleFailures) throw clusterNotFoundError(cluster);
  const { failures, totalCount } = singleFailures;
  if (session.quiet) for (const { lostNodes } of failures) session.out(lostNodes[0]?.nodeId ?? '');
  else if (session.format === 'json') session.out(JSON.stringify(singleFailures, null, 2));
  else {
    const rows = failures.map(({ lostNodes, quorumAfter, services }) => [
      lostNodes[0]?.hostname ?? '',
      quorumAfter.tolerates < 0 ? 'lost' : 'holds',
      summarizeHarm(services),
    ]);
    session.out(formatTable(['IF THIS FAILS', 'QUORUM', 'SERVICES'], rows));
    for (const line of formatUnchecked(failures.flatMap(({ unchecked }) => unchecked))) session.out(line);
    if (failures.length < Math.min(totalCount, maxLimit))
      session.hint(`These are the worst ${failures.length} of ${totalCount} nodes. Show more with --limit.`);
    session.hint('For details: skep cluster what-if --lose NODE');
  }
};

export const addWhatIf = (runtime: CliRuntime, cluster: Command): void => {
  addSubcommand<Options>(
    runtime,
    cluster,
    'what-if [cluster]',
    {
      summary: 'Show what the loss of nodes would do; without options, rank the failures of single nodes',
      examples: ['cluster what-if', 'cluster what-if --lose w1 --lose w2', 'cluster what-if --label zone=a'],
    },
    (command) =>
      command
        .option('--lose <node>', 'assume that this node fails', collectText)
        .option('--label <key=value>', 'assume that all nodes with this label fail', collectText)
        .option(
          '--limit <count>',
          `how many nodes to rank (default: ${defaultLimit}, at most ${maxLimit})`,
          parsePositiveCount,
        ),
    async (session, [ref], { lose = [], label = [], limit = defaultLimit }) => {
      const { id } = await resolveCluster(session, ref);
      if (lose.length + label.length === 0) {
        await printRanking(session, id, Math.min(limit, maxLimit));
        return 'succeeded';
      }
      const { whatIf } = await session.request(WhatIfDocument, {
        cluster: id,
        nodes: await resolveNodeRefs(
          session,
          lose.flatMap((names) => names.split(',')),
        ),
        // A constraint's `zone==a` means the same.
        labels: label.map((text) => parseLabel(text.replace(/^([^=]*)==/, '$1='))),
      });
      if (!whatIf) throw clusterNotFoundError(id);
      if (session.quiet) for (const { serviceId } of whatIf.services) session.out(serviceId);
      else
        session.out(
          session.format === 'json'
            ? JSON.stringify(whatIf, null, 2)
            : session.nameCluster(formatLoss(whatIf)),
        );
      return 'succeeded';
    },
  );
};
