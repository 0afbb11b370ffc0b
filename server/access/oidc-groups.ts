// Maps the provider's groups to permissions, using a YAML or JSON file that is read once at startup.
import { readFileSync } from 'node:fs';
import { parse, YAMLParseError } from 'yaml';
import * as z from 'zod';
import { isPermission, type Permission, permissions } from '../operations/permissions.ts';
import type { Grants } from './grants.ts';
import { type RoleName, roleNames } from './permissions.ts';

export type GroupRule = {
  group: string;
  role: RoleName;
  /** Permissions in addition to those of the role. */
  permissions: readonly Permission[];
  /** Cluster ids or names. Null means all clusters, and objects that belong to none. */
  clusters: readonly string[] | null;
};

const allClusters = '*';
const nameSchema = z.string().trim().min(1).max(255);
const permissionNames = Object.keys(permissions).filter(isPermission);
const upperCaseRoles = roleNames.map((name) => name.toUpperCase());

const ruleSchema = z
  .strictObject({
    group: nameSchema,
    role: z
      .enum(upperCaseRoles)
      .transform((value): RoleName => roleNames.find((name) => name.toUpperCase() === value) ?? 'viewer'),
    permissions: z.array(z.enum(permissionNames)).default([]),
    clusters: z
      .array(nameSchema)
      .min(1)
      .refine(
        (list) => !list.includes(allClusters) || list.length === 1,
        `"${allClusters}" means all clusters and must be the only entry`,
      ),
  })
  .refine(({ role, clusters }) => role !== 'owner' || clusters.includes(allClusters), {
    path: ['clusters'],
    message: `an owner cannot be limited to clusters; write ["${allClusters}"]`,
  })
  .transform(
    ({ clusters, ...rest }): GroupRule => ({
      ...rest,
      clusters: clusters.includes(allClusters) ? null : clusters,
    }),
  );

const rulesSchema = z
  .array(ruleSchema)
  .min(1)
  .max(1_000)
  .superRefine((list, context) => {
    for (const [index, { group }] of list.entries())
      if (list.findIndex((entry) => entry.group === group) < index)
        context.addIssue({
          code: 'custom',
          path: [index, 'group'],
          message: `${group} appears twice`,
        });
  });

/** @throws Error with the location and the cause. */
export const parseGroupRules = (source: string): readonly GroupRule[] => {
  let value: unknown;
  try {
    value = parse(source, { maxAliasCount: 0 });
  } catch (error) {
    if (!(error instanceof YAMLParseError)) throw new Error('aliases are not supported; write it out');
    throw new Error(`line ${error.linePos?.[0].line ?? '?'}: ${error.message.split('\n', 1)[0]}`);
  }
  const parsed = rulesSchema.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const [index, ...rest] = issue?.path ?? [];
  const where =
    typeof index === 'number' ? `entry ${index + 1}${rest.length > 0 ? `, ${rest.join('.')}` : ''}: ` : '';
  throw new Error(`${where}${issue?.message ?? 'not valid'}`);
};

/** @throws Error if the file is unreadable or invalid. */
export const readGroupRules = (file: string): readonly GroupRule[] => {
  let source: string;
  try {
    source = readFileSync(file, 'utf8');
  } catch (error) {
    throw new Error(
      `it cannot be read (${error instanceof Error && 'code' in error ? error.code : 'unknown'})`,
    );
  }
  return parseGroupRules(source);
};

/**
 * Resolves a cluster reference in a rule. Ids take precedence, so that renaming a cluster cannot make it take
 * another's place. An unknown value is treated as the id of a cluster that may be found later, as with keys.
 */
export const resolveClusterIds = (
  clusters: readonly { id: string; name: string }[],
  idOrName: string,
): readonly string[] => {
  const named = clusters.filter(({ name }) => name === idOrName).map(({ id }) => id);
  return named.length === 0 || clusters.some(({ id }) => id === idOrName) ? [idOrName] : named;
};

/**
 * Only the first entry that matches one of the groups applies. Combining two could grant more than either
 * does, such as the role of one on the clusters of the other.
 * @param clusterIds resolves an id or a name to cluster ids, or to none if there is no such cluster yet.
 * @returns null if no entry matches.
 */
export const resolveGroupGrants = (
  list: readonly GroupRule[],
  groups: readonly string[],
  clusterIds: (idOrName: string) => readonly string[],
): Grants | null => {
  const found = list.find(({ group }) => groups.includes(group));
  if (!found) return null;
  const { role, permissions: extra, clusters } = found;
  return {
    role,
    permissions: extra,
    clusters: clusters && [...new Set(clusters.flatMap(clusterIds))],
  };
};
