// Parses mutation input, including the fields that all mutations have in common.
import { createHash, createHmac } from 'node:crypto';
import * as z from 'zod';
import { redactedValue } from '../../shared/redact.ts';
import { type Failure, invalidInput } from '../platform/failure.ts';
import { repeatStep } from '../platform/next-step.ts';
import { guardNames } from './operation.ts';

/** Wraps the schema of an optional GraphQL field, so that both null and undefined become the default. */
export const optional = <T extends z.ZodType, Default extends z.output<T> | null = null>(
  schema: T,
  defaultValue: Default = null as Default,
) =>
  schema
    .nullish()
    .transform(
      (value) => (value ?? defaultValue) as Exclude<z.output<T>, undefined> | Extract<Default, null>,
    );

const commonInputSchema = z.object({
  reason: optional(z.string().trim().min(1, 'must not be empty').max(1_000)),
  dryRun: optional(z.boolean(), false),
  waitSeconds: optional(z.number().min(0).max(120), 45),
  idempotencyKey: optional(z.string().min(1).max(200)),
  override: optional(
    z.array(z.enum(guardNames)).transform((names) => [...new Set(names)]),
    [],
  ),
});

export type CommonInput = z.infer<typeof commonInputSchema>;

export const omitCommonInput = (raw: Record<string, unknown>): Record<string, unknown> =>
  Object.fromEntries(Object.entries(raw).filter(([name]) => !Object.hasOwn(commonInputSchema.shape, name)));

const toInputFailure = (error: z.ZodError): Failure => {
  const issue = error.issues[0];
  return invalidInput(
    ['input', ...(issue?.path ?? [])],
    `input.${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'is not valid'}`,
  );
};

/**
 * Splits the input into the common fields and the action's fields, and validates both.
 * @throws Failure BAD_USER_INPUT
 */
export const parseInput = <T>(
  raw: Record<string, unknown>,
  schema: z.ZodType<T>,
): { common: CommonInput; actionInput: T; rawInput: Record<string, unknown> } => {
  const actionFields = omitCommonInput(raw);
  const parsedCommon = commonInputSchema.safeParse(raw);
  if (!parsedCommon.success) throw toInputFailure(parsedCommon.error);
  const parsed = schema.safeParse(actionFields);
  if (!parsed.success) throw toInputFailure(parsed.error);
  if (parsedCommon.data.override.length > 0 && parsedCommon.data.reason === null)
    throw invalidInput(
      'input.reason',
      'input.override requires input.reason',
      'say why you skip this safety check',
      {
        title: 'an override needs a reason',
        nextSteps: [repeatStep('Give a reason for skipping this safety check', "--reason '…'")],
      },
    );
  if (parsedCommon.data.dryRun && parsedCommon.data.idempotencyKey !== null)
    throw invalidInput(
      'input.idempotencyKey',
      'input.idempotencyKey and input.dryRun cannot be used together',
      'leave one out',
    );
  return { common: parsedCommon.data, actionInput: parsed.data, rawInput: actionFields };
};

/**
 * Separates the secret fields from the input. `redactedInput` is safe to store and hash. `secrets` holds the
 * values as parsed by the action's schema.
 */
export const extractSecrets = (
  rawInput: Record<string, unknown>,
  actionInput: unknown,
  secretFields: readonly string[],
): { redactedInput: Record<string, unknown>; secrets: Record<string, string> } => {
  const parsed = new Map(
    actionInput !== null && typeof actionInput === 'object' ? Object.entries(actionInput) : [],
  );
  const entries = secretFields.flatMap((name) => {
    const value = parsed.get(name);
    return typeof value === 'string' ? [[name, value] as const] : [];
  });
  return {
    redactedInput: { ...rawInput, ...Object.fromEntries(entries.map(([name]) => [name, redactedValue])) },
    secrets: Object.fromEntries(entries),
  };
};

/**
 * Hashes an input to detect reuse of an idempotency key with different input. The order of fields does not
 * matter.
 */
export const hashInput = (input: unknown, key: string | null): string => {
  const normalize = (value: unknown): unknown =>
    Array.isArray(value)
      ? value.map(normalize)
      : value !== null && typeof value === 'object'
        ? Object.fromEntries(
            Object.entries(value)
              .filter(([, item]) => item !== null && item !== undefined)
              .sort(([a], [b]) => (a < b ? -1 : 1))
              .map(([key, item]) => [key, normalize(item)]),
          )
        : value;
  return (key === null ? createHash('sha256') : createHmac('sha256', key))
    .update(JSON.stringify(normalize(input)))
    .digest('hex');
};
