// The source of a stack as a caller sends it: stack files, referenced files and variables.

import * as z from 'zod';
import type { Stack } from '../../../../stack-file/stack.ts';
import { optional } from '../../../operations/input.ts';
import type { ManagerDeps } from '../../../swarm/clusters/managers/query-manager.ts';
import { objectNameRule } from '../../../swarm/clusters/object-rules/object-name.ts';
import { credentialsListSchema } from '../../../swarm/registries/credentials.ts';
import type { Registries } from '../../../swarm/registries/saved.ts';
import { toVersionSource } from '../../../swarm/versions/content.ts';
import type { VersionStore } from '../../../swarm/versions/store.ts';
import type { VersionSource } from '../../../swarm/versions/version.ts';
import { resolveImageSchema, withDigests } from './plan/images.ts';
import { readStoredSource, withStoredEnvFiles, withStoredFiles } from './stored-attachments.ts';

const fileSchema = z.object({ name: z.string().min(1).max(4_096), content: z.string() });
const attachmentSchema = z.object({
  path: z.string().min(1).max(4_096),
  content: z.string(),
  encoding: optional(z.enum(['UTF8', 'BASE64'])),
});
const variableSchema = z.object({ name: z.string().min(1).max(4_096), value: z.string() });

/** These lists may hold the caller's secrets, so each becomes a single string that no operation stores. */
const asJsonString = <T extends z.ZodType>(schema: T) => schema.transform((value) => JSON.stringify(value));

/** SwarmKit limits service names to 63 characters, including the stack's prefix. */
export const stackNameSchema = z
  .string()
  .trim()
  .min(1, 'must not be empty')
  .max(60, 'is longer than 60 characters')
  .regex(...objectNameRule);

export type StackFileInput = z.output<typeof fileSchema>;
export type AttachmentInput = z.output<typeof attachmentSchema>;
export type VariableInput = z.output<typeof variableSchema>;

export const stackSourceFields = {
  files: asJsonString(
    z
      .array(fileSchema)
      .min(1, 'must name at least one stack file')
      .max(50, 'has more than the limit of 50 stack files'),
  ),
  attachments: asJsonString(
    optional(
      z
        .array(attachmentSchema)
        .max(1_000, 'has more than the limit of 1,000 configs, secrets and env files; split the stack'),
    ),
  ),
  variables: asJsonString(
    optional(z.array(variableSchema).max(10_000, 'has more than the limit of 10,000 variables')),
  ),
  credentials: optional(credentialsListSchema),
  resolveImage: resolveImageSchema,
  requireDigest: z.boolean().nullish(),
  folder: optional(z.string().max(4_096).regex(/^\//, 'must be an absolute path')),
};
/** The fields that planStack and deployStack have in addition. */
export const deployOptionFields = {
  prune: optional(z.boolean(), false),
  rerunJobs: optional(z.boolean(), false),
  reuseAttachments: optional(z.boolean(), false),
  baseVersion: optional(z.number().int().min(0, 'must not be negative')),
};
export const stackSourceSecretFields = ['files', 'attachments', 'variables', 'credentials'];
export type StackSource = z.output<z.ZodObject<typeof stackSourceFields>> & {
  reuseAttachments?: boolean;
  /** Parses the stack as if each file that it references had only a comment. */
  ignoreAttachments?: boolean;
};
export type SourceTexts = Pick<
  StackSource,
  'files' | 'attachments' | 'variables' | 'folder' | 'reuseAttachments' | 'ignoreAttachments'
>;

/**
 * Parses the files off the main thread.
 * @throws Failure BAD_USER_INPUT with the lines, or RATE_LIMITED.
 */
export type ParseStack = (name: string, source: SourceTexts) => Promise<Stack>;

export type LoadedSource = {
  stack: Stack;
  /** The images of which their registry says that it has none. */
  missingImages: ReadonlySet<string>;
  versionSource: VersionSource;
};

/**
 * Parses the stack and pins its images to digests.
 * @throws Failure as `ParseStack` does, or if a read fails.
 */
export const loadStack = async (
  deps: ManagerDeps & { registries: Registries; versions: VersionStore; parseStack: ParseStack },
  clusterId: string,
  name: string,
  source: StackSource,
): Promise<LoadedSource> => {
  const stored = source.reuseAttachments ? await readStoredSource(deps.versions, clusterId, name) : null;
  const completed = stored ? { ...source, ...withStoredEnvFiles(source, stored) } : source;
  const parsed = await deps.parseStack(name, completed);
  const sent = await toVersionSource(completed, parsed);
  const { stack, versionSource } = stored
    ? withStoredFiles(parsed, sent, stored)
    : { stack: parsed, versionSource: sent };
  return { ...(await withDigests(deps, clusterId, stack, source)), versionSource };
};
