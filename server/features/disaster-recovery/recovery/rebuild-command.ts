// Builds `skep cluster rebuild` for a next step.
import type { SkepCommand } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { RebuildRecord } from './rebuild-records.ts';

export type RebuildCommandOptions = Partial<NonNullable<RebuildRecord['options']>> & {
  files?: readonly { kind: 'SECRET' | 'CONFIG'; name: string; path: string }[];
};

/** `from` and `into` are the names of the clusters. */
export const toRebuildCommand = (
  from: string,
  into: string,
  { poweredOff = [], files = [], skip = [], startEmpty = [], placements = [] }: RebuildCommandOptions,
): SkepCommand =>
  skep.rebuildCluster(from, into, [
    { 'powered-off': poweredOff },
    ...files.map(({ kind, name, path }) => ({ [kind.toLowerCase()]: `${name}=${path}` })),
    { skip, 'start-empty': startEmpty, place: placements.map(({ service, node }) => `${service}=${node}`) },
  ]);
