// The options of `skep host add` that make an install command join its hosts, and how such a line is shown.
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import type { EnrolmentJoinFieldsFragment, EnrolmentJoinInput } from '../generated/documents.ts';
import { formatLabels } from '../list-filters.ts';
import { resolveCluster } from '../resolve-names.ts';
import type { Session } from '../session.ts';
import { collect, parseDuration, parseEnum, parseLabel } from '../values.ts';

export type JoinLineOptions = {
  join?: boolean;
  labelAdd?: { key: string; value: string }[];
  availability?: 'ACTIVE' | 'PAUSE' | 'DRAIN';
  ephemeral?: number;
};

const minutesPerDay = 24 * 60;

export const addJoinLineOptions = (command: Command): Command =>
  command
    .option('--join', 'also join each host to the cluster, as a worker')
    .option('--label-add <key[=value]>', 'with --join: label for the nodes', collect(parseLabel))
    .option(
      '--availability <word>',
      'with --join: active (default), pause or drain',
      parseEnum('ACTIVE', 'PAUSE', 'DRAIN'),
    )
    .option(
      '--ephemeral <duration>',
      'with --join: remove a host that has been gone for this long, such as 10m',
      parseDuration,
    );

const formatMinutes = (minutes: number): string => {
  if (minutes % minutesPerDay === 0) return `${minutes / minutesPerDay}d`;
  return minutes % 60 === 0 ? `${minutes / 60}h` : `${minutes}m`;
};

/**
 * The server counts in minutes, so this rounds up and says so.
 * @throws CliError BAD_USAGE
 */
export const toWholeMinutes = (session: Session, flag: string, seconds: number, maxDays: number): number => {
  const minutes = Math.ceil(seconds / 60);
  if (minutes < 1 || minutes > maxDays * minutesPerDay)
    throw usageError(
      `${flag} must be between 1m and ${maxDays}d.`,
      maxDays === 7 ? 'An install command with --join can be valid for a year' : undefined,
    );
  if (minutes * 60 !== seconds)
    session.err(`Warning: ${flag} counts whole minutes, so ${seconds}s becomes ${formatMinutes(minutes)}.`);
  return minutes;
};

/** Returns undefined without --join, because older servers do not know this input. */
export const toJoinInput = async (
  session: Session,
  { join, labelAdd: labels, availability, ephemeral }: JoinLineOptions,
): Promise<EnrolmentJoinInput | undefined> => {
  if (!join) {
    if (!labels?.length && availability === undefined && ephemeral === undefined) return undefined;
    throw usageError('--label-add, --availability and --ephemeral need --join.', 'Add --join');
  }
  const ephemeralMinutes =
    ephemeral === undefined ? null : toWholeMinutes(session, '--ephemeral', ephemeral, 30);
  return { cluster: (await resolveCluster(session)).id, labels, availability, ephemeralMinutes };
};

/** Returns for example `production (pool=web, ephemeral 10m)`. */
export const formatJoinSettings = ({
  cluster,
  labels,
  availability,
  ephemeralMinutes,
}: EnrolmentJoinFieldsFragment): string => {
  const details = [
    formatLabels(labels),
    availability === 'ACTIVE' ? '' : availability.toLowerCase(),
    ephemeralMinutes ? `ephemeral ${formatMinutes(ephemeralMinutes)}` : '',
  ].filter(Boolean);
  return `${cluster?.name ?? 'a forgotten cluster'}${details.length > 0 ? ` (${details.join(', ')})` : ''}`;
};
