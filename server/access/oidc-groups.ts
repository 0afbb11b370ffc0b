// Maps the provider's groups to permissions, using a YAML or JSON file that is read once at startup.
import { readFileSync } from 'node:fs';
import { parse, YAMLParseError } from 'yaml';
import * as z from 'zod';
import { getErrorMessage } from '../../shared/error-message.ts';
import { parseGrant, roleNames } from '../../shared/grants.ts';
import { grantSchema, normalizeGrants, permissionsSchema } from './grant-input.ts';
import type { Grants } from './grants.ts';

/** The clusters of its grants are ids or names. */
export type GroupRule = { group: string; grants: Grants };

const allClusters = '*';
const nameSchema = z.string().trim().min(1).max(255);

/** Reports what a conversion throws as an issue of the value. */
const withIssue =
  <Input, Output>(convert: (input: Input) => Output) =>
  (input: Input, context: z.RefinementCtx): Output => {
    try {
      return convert(input);
    } catch (error) {
      context.addIssue({ code: 'custom', message: getErrorMessage(error) });
      return z.NEVER;
    }
  };

const roleRuleSchema = z
  .strictObject({
    group: nameSchema,
    role: z.enum(roleNames.map((name) => name.toUpperCase())).transform((name) => parseGrant(name).role),
    permissions: permissionsSchema.default([]),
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
    ({ group, clusters, ...grant }): GroupRule => ({
      group,
      grants: [{ ...grant, clusters: clusters.includes(allClusters) ? null : clusters, stacks: null }],
    }),
  );

const grantTextSchema = z
  .string('must be text such as "operator:stack=shop-*"')
  .transform(withIssue((text): unknown => parseGrant(text)))
  .pipe(grantSchema);

const grantsRuleSchema = z.strictObject({
  group: nameSchema,
  grants: z.array(grantTextSchema).min(1).max(50).transform(withIssue(normalizeGrants)),
});

/** A union would report the issues of both forms. */
const ruleSchema = z.unknown().transform((entry, context): GroupRule => {
  const parsed = ('grants' in Object(entry) ? grantsRuleSchema : roleRuleSchema).safeParse(entry);
  if (parsed.success) return parsed.data;
  for (const { path, message } of parsed.error.issues) context.addIssue({ code: 'custom', path, message });
  return z.NEVER;
});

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
 * @param clusterIds resolves an id or a name to cluster ids.
 * @param combinesGroups whether all matching entries apply. Files of 0.2.0 rely on only the first one applying.
 * @returns null if no entry matches.
 */
export const resolveGroupGrants = (
  list: readonly GroupRule[],
  groups: readonly string[],
  clusterIds: (idOrName: string) => readonly string[],
  combinesGroups: boolean = false,
): Grants | null => {
  const matching = list.filter(({ group }) => groups.includes(group));
  if (matching.length === 0) return null;
  return (combinesGroups ? matching : matching.slice(0, 1))
    .flatMap(({ grants }) => grants)
    .map((grant) => ({
      ...grant,
      clusters: grant.clusters && [...new Set(grant.clusters.flatMap(clusterIds))],
    }));
};
