// What a caller sends of a stack: its files, the files that they name, and variables. None of it is stored.

import * as z from 'zod';
import type { Stack } from '../../../stack-file/stack.ts';
import { optional } from '../../operations/input.ts';
import type { ManagerDeps } from '../../swarm/clusters/managers/query-manager.ts';
import { objectNameRule } from '../../swarm/clusters/object-rules/object-name.ts';
import { credentialsList } from '../../swarm/registries/credentials.ts';
import type { Registries } from '../../swarm/registries/saved.ts';
import { resolveImageInput, withDigests } from './images.ts';
import { readServicesOf } from './present.ts';

const file = z.object({ name: z.string().min(1).max(4_096), content: z.string() });
const attached = z.object({
  path: z.string().min(1).max(4_096),
  content: z.string(),
  encoding: optional(z.enum(['UTF8', 'BASE64'])),
});
const variable = z.object({ name: z.string().min(1).max(4_096), value: z.string() });

/** Secrets of the caller: each list leaves as one text, which is stored nowhere. */
const asText = <T extends z.ZodType>(shape: T) => shape.transform((value) => JSON.stringify(value));

/** swarmkit has names of services: with the stack's before them they have at most 63 characters. */
export const stackName = z
  .string()
  .trim()
  .min(1, 'must not be empty')
  .max(60, 'is longer than 60 characters')
  .regex(...objectNameRule);

export type StackFileInput = z.output<typeof file>;
export type AttachmentInput = z.output<typeof attached>;
export type VariableInput = z.output<typeof variable>;

export const sourceInput = {
  files: asText(
    z
      .array(file)
      .min(1, 'must name at least one stack file')
      .max(50, 'has more than the limit of 50 stack files'),
  ),
  attachments: asText(
    optional(
      z
        .array(attached)
        .max(1_000, 'has more than the limit of 1,000 configs, secrets and env files; split the stack'),
    ),
  ),
  variables: asText(optional(z.array(variable).max(10_000, 'has more than the limit of 10,000 variables'))),
  credentials: optional(credentialsList),
  resolveImage: resolveImageInput,
  folder: optional(z.string().max(4_096).startsWith('/', 'must be an absolute path')),
};
export const sourceSecrets = ['files', 'attachments', 'variables', 'credentials'];
export type Source = z.output<z.ZodObject<typeof sourceInput>>;

/** Reads the files off the main thread. @throws Failure BAD_USER_INPUT with the lines, RATE_LIMITED */
export type ParseStack = (name: string, source: Source) => Promise<Stack>;

/** The stack with the digests of its images. @throws Failure as `ParseStack`, and of the reads */
export const readSource = async (
  deps: ManagerDeps & { registries: Registries; parseStack: ParseStack },
  clusterId: string,
  name: string,
  source: Source,
): Promise<Stack> => {
  const stack = await deps.parseStack(name, source);
  const { resolveImage: when, credentials } = source;
  if (when === 'NEVER') return stack;
  const present = when === 'CHANGED' ? await readServicesOf(deps, clusterId, name) : [];
  return withDigests(deps, clusterId, stack, { when, credentials, present });
};
