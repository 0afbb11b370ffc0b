// Compares a repeated `skep swarm init` with the swarm, for the options that the command applies after initCluster.

import { toSingleLine } from '../shared/printable.ts';
import { quoteForShell, sh } from '../shared/shell-quote.ts';
import { CliError } from './cli-error.ts';
import {
  type Availability,
  ClustersDocument,
  NodeDetailsDocument,
  UpdateClusterDocument,
} from './generated/documents.ts';
import { performAction } from './run-action.ts';
import type { Session } from './session.ts';
import type { SwarmSettings } from './swarm-settings.ts';

type Member = { cluster: { id: string; name: string }; nodeId: string };
/** `command` applies the requested value. */
type Difference = { text: string; command: string };

const defaultHeartbeatSeconds = 5;

const findSettingDifferences = async (
  session: Session,
  { cluster }: Member,
  options: SwarmSettings,
): Promise<Difference[]> => {
  const { clusters } = await session.request(ClustersDocument, {});
  const current = clusters.find(({ id }) => id === cluster.id)?.settings;
  const update = `skep swarm update --cluster ${quoteForShell(cluster.name)}`;
  const heartbeat = options.dispatcherHeartbeat === 0 ? defaultHeartbeatSeconds : options.dispatcherHeartbeat;
  const rows = [
    ['--cert-expiry', current?.certificateExpirySeconds, options.certExpiry, 's'],
    ['--dispatcher-heartbeat', current?.heartbeatPeriodSeconds, heartbeat, 's'],
    ['--max-snapshots', current?.keepOldSnapshots, options.maxSnapshots, ''],
    ['--snapshot-interval', current?.snapshotInterval, options.snapshotInterval, ''],
    ['--task-history-limit', current?.taskHistoryLimit, options.taskHistoryLimit, ''],
  ] as const;
  const differences = rows
    .filter(([, value, requested]) => requested !== undefined && requested !== value)
    .map(([flag, value, requested, unit]) => ({
      text: `${flag} is ${value}${unit}, not ${requested}${unit}`,
      command: `${update} ${flag} ${quoteForShell(`${requested}${unit}`)}`,
    }));
  if (!options.externalCa) return differences;
  const input = { cluster: cluster.id, externalCas: options.externalCa };
  const { operation } = await performAction(session, UpdateClusterDocument, input, { dryRun: true });
  return operation.unchanged
    ? differences
    : [...differences, { text: '--external-ca differs', command: `${update} --external-ca CA` }];
};

const findAvailabilityDifference = async (
  session: Session,
  { cluster, nodeId }: Member,
  availability: Availability | undefined,
): Promise<Difference[]> => {
  if (availability === undefined) return [];
  const { node } = await session.request(NodeDetailsDocument, { ref: nodeId, cluster: cluster.id });
  if (node?.availability === availability) return [];
  const word = availability.toLowerCase();
  return [
    {
      text: `--availability is ${node?.availability.toLowerCase()}, not ${word}`,
      command: sh`skep node update --availability ${word} ${nodeId}`,
    },
  ];
};

/**
 * The options are never applied to an existing swarm, where a drain would stop tasks.
 * @throws CliError ALREADY_IN_SWARM if one of them differs.
 */
export const checkRepeatedInit = async (
  session: Session,
  member: Member,
  options: SwarmSettings & { availability?: Availability },
): Promise<void> => {
  const differences = [
    ...(await findSettingDifferences(session, member, options)),
    ...(await findAvailabilityDifference(session, member, options.availability)),
  ];
  if (differences.length === 0) return;
  throw new CliError(
    'refused',
    'ALREADY_IN_SWARM',
    `The swarm ${toSingleLine(member.cluster.name)} exists with other settings: ${differences.map(({ text }) => text).join('; ')}.`,
    `Repeat the command with the current settings, or run: ${differences.map(({ command }) => command).join(' && ')}`,
  );
};
