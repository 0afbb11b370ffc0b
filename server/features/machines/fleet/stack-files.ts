// Parses the files of the stacks in a fleet document. They are sent with the request and never stored.
import * as z from 'zod';
import { invalidInput } from '../../../platform/failure.ts';
import { type StackSource, stackNameSchema, stackSourceFields } from '../../deploy/stacks/source.ts';

const stackFilesSchema = z.object({ stack: stackNameSchema, ...stackSourceFields });

/** The files by stack name. `input` is the caller's raw input, which is passed on to deployStack. */
export type StackFiles = ReadonlyMap<string, { input: Record<string, unknown>; source: StackSource }>;

/** The files may hold secrets, so they become a single string that the operation does not store. */
export const stackFilesInputSchema = z
  .array(z.record(z.string(), z.unknown()))
  .nullish()
  .transform((all) => JSON.stringify(all ?? []));

/** @throws Failure BAD_USER_INPUT */
export const parseStackFiles = (text: string): StackFiles =>
  new Map(
    (JSON.parse(text) as Record<string, unknown>[]).map((input) => {
      const { data, error } = stackFilesSchema.safeParse(input);
      if (data) return [data.stack, { input, source: data }];
      const [issue] = error.issues;
      throw invalidInput(
        ['input', 'stacks', ...(issue?.path ?? [])],
        `input.stacks.${issue?.path.join('.')} ${issue?.message}`,
      );
    }),
  );
