// Reads the stack files that a fleet document references. They are sent with the document because the server
// does not store them.

import { dirname, resolve } from 'node:path';
import { isObject } from '../shared/json.ts';
import { composeDocuments, measureExpansion } from '../stack-file/bounded-yaml.ts';
import { createFleetBudget, fleetLimits } from '../stack-file/limits.ts';
import type { FleetStackInput } from './generated/documents.ts';
import { readStackSource } from './stack-source.ts';

/** Returns no stacks for an invalid document, because the server reports its errors with line numbers. */
const findStacks = (document: string): { name: string; files: string[] }[] => {
  if (document.length > fleetLimits.fileCharacters) return [];
  let value: unknown;
  try {
    const [parsed] = composeDocuments(document, { uniqueKeys: false, logLevel: 'error' });
    if (!parsed || parsed.errors.length > 0) return [];
    measureExpansion(parsed.contents, createFleetBudget());
    value = parsed.toJS();
  } catch {
    return [];
  }
  const stacks = isObject(value) && Array.isArray(value.stacks) ? value.stacks : [];
  return stacks.flatMap((stack: unknown) => {
    if (!isObject(stack) || typeof stack.name !== 'string' || !Array.isArray(stack.files)) return [];
    return stack.files.every((file) => typeof file === 'string')
      ? [{ name: stack.name, files: stack.files }]
      : [];
  });
};

/**
 * @param path the document's path, to which the stack file paths are relative
 * @throws CliError BAD_STACK_FILE with line numbers
 */
export const readFleetStacks = (
  document: string,
  path: string,
  env: NodeJS.ProcessEnv,
): FleetStackInput[] => {
  const folder = path === '-' ? process.cwd() : dirname(resolve(path));
  return findStacks(document).map(({ name, files }) => ({
    stack: name,
    ...readStackSource(
      name,
      files.map((file) => resolve(folder, file)),
      env,
    ).source,
  }));
};
