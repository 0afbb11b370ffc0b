// Settings that `swarm init`, `swarm update` and `swarm ca` have in common.
import type { Command } from 'commander';
import { sh } from '../shared/shell-quote.ts';
import { usageError } from './cli-error.ts';
import type { ExternalCaInput, UpdateClusterInput } from './generated/documents.ts';
import { parseCsvFields } from './service/csv-fields.ts';
import { collect, parseCount, parseDuration, readDocument } from './values.ts';

export type ProtectionOptions = { protect?: boolean; protectData?: boolean };

export type SwarmSettings = ProtectionOptions & {
  certExpiry?: number;
  dispatcherHeartbeat?: number;
  externalCa?: ExternalCaInput[];
  maxSnapshots?: number;
  snapshotInterval?: number;
  taskHistoryLimit?: number;
};

/** Parses `protocol=cfssl,url=https://…,cacert=FILE`. Other fields are options of the protocol. */
const parseExternalCa = (text: string): ExternalCaInput => {
  const ca: ExternalCaInput & { options: string[] } = { url: '', options: [] };
  const fieldHandlers: Record<string, (value: string) => void> = {
    protocol: (value) => {
      ca.protocol = value.toLowerCase();
    },
    url: (value) => {
      ca.url = value;
    },
    cacert: (value) => {
      ca.caCertificate = readDocument(value);
    },
  };
  const addOption = (value: string, name: string): void => void ca.options.push(`${name}=${value}`);
  parseCsvFields(text, fieldHandlers, () => null, addOption);
  if (ca.url === '')
    throw usageError(sh`--external-ca ${text} has no url.`, 'Example: protocol=cfssl,url=https://ca');
  return ca;
};

export const addCaFlags = (command: Command): Command =>
  command
    .option('--cert-expiry <duration>', 'validity period for node certificates', parseDuration)
    .option(
      '--external-ca <ca>',
      'CA that signs for nodes: protocol=cfssl,url=…[,cacert=FILE]',
      collect(parseExternalCa),
    );

export const addProtectionFlags = (command: Command): Command =>
  command
    .option('--protect', 'pin services to their data, and refuse changes that lose data or stop a service')
    .option('--no-protect', 'only warn about such changes; existing pins stay')
    .option(
      '--protect-data',
      'only refuse changes that put data at risk; with --no-protect, lower the level to that',
    )
    .option('--no-protect-data', 'the same as --no-protect');

/** Sends `protection` only for its own flags, because servers up to 0.5.0 lack it. */
export const toProtectionInput = ({
  protect,
  protectData,
}: ProtectionOptions): Pick<UpdateClusterInput, 'protection' | 'protectData'> => {
  if (protect === undefined) return { protectData };
  if (protect && protectData === false)
    throw usageError('--protect cannot be combined with --no-protect-data.');
  if (protect) return { protection: 'FULL' };
  return { protection: protectData ? 'DATA' : 'NONE' };
};

export const addSettingFlags = (command: Command): Command =>
  addProtectionFlags(addCaFlags(command))
    .option('--dispatcher-heartbeat <duration>', 'dispatcher heartbeat period', parseDuration)
    .option('--max-snapshots <count>', 'number of additional Raft snapshots to keep', parseCount)
    .option('--snapshot-interval <entries>', 'number of log entries between Raft snapshots', parseCount)
    .option('--task-history-limit <count>', 'number of old tasks to keep per replica', parseCount);

/** Builds the input of updateCluster, or returns null if no setting changes. */
export const toSettingsInput = (
  options: SwarmSettings & { autolock?: boolean },
): Omit<UpdateClusterInput, 'cluster'> | null => {
  const input = {
    autolock: options.autolock,
    certificateExpirySeconds: options.certExpiry,
    externalCas: options.externalCa,
    heartbeatPeriodSeconds: options.dispatcherHeartbeat,
    keepOldSnapshots: options.maxSnapshots,
    ...toProtectionInput(options),
    snapshotInterval: options.snapshotInterval,
    taskHistoryLimit: options.taskHistoryLimit,
  };
  return Object.values(input).every((value) => value === undefined) ? null : input;
};
