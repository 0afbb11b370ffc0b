// The schema of the first message on /exec: what to run, where and why.
import * as z from 'zod';

const textSchema = z.string().max(10_000);
const cellCountSchema = z.int().min(1).max(10_000);
export const terminalSizeSchema = z.strictObject({ columns: cellCountSchema, rows: cellCountSchema });

export const shellRequestSchema = z.strictObject({
  cluster: textSchema,
  task: textSchema.min(1),
  command: z.array(textSchema).min(1).max(1_000),
  terminal: z.boolean().default(false),
  size: terminalSizeSchema.nullish(),
  input: z.boolean().default(false),
  env: z.array(textSchema).max(1_000).default([]),
  user: textSchema.nullish(),
  folder: textSchema.nullish(),
  reason: z.string().max(1_000).nullish(),
});
export type ShellRequest = z.infer<typeof shellRequestSchema>;
