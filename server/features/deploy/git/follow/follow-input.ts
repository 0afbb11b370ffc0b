// The input of followStack, and the options that it gives each stack.
import * as z from 'zod';
import { optional } from '../../../../operations/input.ts';
import { referenceSchema } from '../../../../platform/reference-schema.ts';
import { getResourceKey } from '../../../../swarm/approvals/approval.ts';
import { resourceSchema } from '../../stacks/approvals/approve.ts';
import { stackNameSchema } from '../../stacks/source.ts';
import {
  defaultSourceOptions,
  type LocalFile,
  normalizeRepositoryPath,
  type SourceOptions,
} from '../inputs/source-options.ts';

export const commitIdSchema = optional(z.string().regex(/^[\da-f]{7,64}$/i, 'must be the hash of a commit'));

const flagSchema = optional(z.boolean());
const nameSchema = z.string().min(1).max(4_096);

/** Null keeps the stored value. */
export const stackOptionFields = {
  stack: stackNameSchema,
  paths: z
    .array(nameSchema.transform(normalizeRepositoryPath))
    .min(1, 'must name at least one stack file')
    .max(49, 'has more than the limit of 49 stack files'),
  confirmedVariables: optional(z.array(nameSchema).max(10_000)),
  readDotEnv: flagSchema,
  hostFolder: optional(
    z
      .string()
      .max(4_096)
      .regex(/^(\/|$)/, 'must be an absolute path'),
  ),
  mountsAsConfigs: flagSchema,
  prune: flagSchema,
  resolveImage: optional(z.enum(['ALWAYS', 'CHANGED', 'NEVER'])),
  requireDigest: flagSchema,
  rerunJobs: flagSchema,
  rollbackOnFailure: flagSchema,
  deadlineSeconds: optional(z.number().int().min(1).max(86_400)),
};
export type StackOptionsInput = z.output<z.ZodObject<typeof stackOptionFields>>;

const approvalSchema = resourceSchema.safeExtend({
  ownerStack: optional(stackNameSchema),
  root: optional(z.boolean(), false),
});

const stackSchema = z.object({
  ...stackOptionFields,
  manual: flagSchema,
  approvals: optional(
    z
      .array(approvalSchema)
      .max(500)
      .refine((all) => new Set(all.map(getResourceKey)).size === all.length, 'lists a resource twice'),
    [],
  ),
});
export type FollowedStackInput = z.output<typeof stackSchema>;

const variablesSchema = optional(
  z
    .array(z.object({ stack: optional(stackNameSchema), name: nameSchema, value: z.string() }))
    .max(10_000, 'has more than the limit of 10,000 variables'),
);
const localFilesSchema = optional(
  z
    .array(
      z.object({
        stack: optional(stackNameSchema),
        path: nameSchema,
        content: z.string(),
        encoding: optional(z.enum(['UTF8', 'BASE64'])),
      }),
    )
    .max(1_000, 'has more than the limit of 1,000 files'),
);
export type SensitiveInput = {
  variables: z.output<typeof variablesSchema>;
  localFiles: z.output<typeof localFilesSchema>;
};
export const sensitiveFields = { variables: variablesSchema, localFiles: localFilesSchema };

export const followInputSchema = z.object({
  cluster: referenceSchema,
  repository: referenceSchema,
  commit: commitIdSchema,
  stacks: z
    .array(stackSchema)
    .min(1, 'must not be empty')
    .max(500)
    .refine(
      (all) => new Set(all.map(({ stack }) => stack.toLowerCase())).size === all.length,
      'lists a stack twice',
    ),
  // Only fields that are strings can be kept out of the operation.
  variables: variablesSchema.transform((value) => JSON.stringify(value)),
  localFiles: localFilesSchema.transform((value) => JSON.stringify(value)),
  deploy: optional(z.boolean(), true),
});

/** Nobody watches a sync, so it rolls back by default. It asks a registry only about changed images. */
const defaultDeployOptions = { resolveImage: 'CHANGED', rollbackOnFailure: true } as const;

/**
 * Returns the options of a stack: the input, then its stored options, then the defaults.
 * @param stored must have no confirmed variables if the stack followed another repository.
 */
export const mergeSourceOptions = (
  stored: SourceOptions | null,
  input: StackOptionsInput,
  sensitive: SensitiveInput,
): SourceOptions => {
  const base = stored ?? { ...defaultSourceOptions, deploy: defaultDeployOptions };
  const { prune, resolveImage, requireDigest, rerunJobs, rollbackOnFailure, deadlineSeconds } = input;
  const deploy = { prune, resolveImage, requireDigest, rerunJobs, rollbackOnFailure, deadlineSeconds };
  /** What names the stack comes last, and so overrides what is for all stacks. */
  const select = <Item extends { stack: string | null }>(items: readonly Item[]): Item[] =>
    [null, input.stack].flatMap((name) => items.filter(({ stack }) => stack === name));
  const files = select(sensitive.localFiles ?? []).map(
    ({ path, content, encoding }): LocalFile => ({
      path,
      content: Buffer.from(content, encoding === 'BASE64' ? 'base64' : 'utf8').toString('base64'),
    }),
  );
  const filesByPath = new Map(
    [...base.localFiles, ...files].map((file) => [normalizeRepositoryPath(file.path), file]),
  );
  return {
    paths: input.paths,
    variables: sensitive.variables
      ? Object.fromEntries(select(sensitive.variables).map(({ name, value }) => [name, value]))
      : base.variables,
    confirmedVariables: input.confirmedVariables ?? base.confirmedVariables,
    readsDotEnv: input.readDotEnv ?? base.readsDotEnv,
    hostFolder: (input.hostFolder ?? base.hostFolder) || null,
    mountsAsConfigs: input.mountsAsConfigs ?? base.mountsAsConfigs,
    localFiles: [...filesByPath.values()],
    deploy: {
      ...base.deploy,
      ...Object.fromEntries(Object.entries(deploy).filter(([, value]) => value !== null)),
    },
  };
};
