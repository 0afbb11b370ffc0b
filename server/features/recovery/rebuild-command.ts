// Formats `skep cluster rebuild` for a next step.
import { sh } from '../../../shared/shell-quote.ts';
import type { RebuildRecord } from './rebuild-records.ts';

export type RebuildCommandOptions = Partial<NonNullable<RebuildRecord['options']>> & {
  files?: readonly { kind: 'SECRET' | 'CONFIG'; name: string; path: string }[];
};

/** `from` and `into` are the names of the clusters. */
export const formatRebuildCommand = (
  from: string,
  into: string,
  { poweredOff = [], files = [], skip = [], startEmpty = [], placements = [] }: RebuildCommandOptions,
): string =>
  [
    sh`skep cluster rebuild ${from} --into ${into} --confirm ${from}`,
    ...poweredOff.map((name) => sh`--powered-off ${name}`),
    ...files.map(({ kind, name, path }) => sh`--${kind.toLowerCase()} ${`${name}=${path}`}`),
    ...skip.map((name) => sh`--skip ${name}`),
    ...startEmpty.map((name) => sh`--start-empty ${name}`),
    ...placements.map(({ service, node }) => sh`--place ${`${service}=${node}`}`),
  ].join(' ');
