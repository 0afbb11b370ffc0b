// The stack files that a fleet document names, read here and sent along: the server does not store them.

import { dirname, resolve } from 'node:path';
import { isObject } from '../shared/json.ts';
import { composeDocuments, measureExpansion } from '../stack-file/bounded-yaml.ts';
import { createFleetBudget, fleetLimits } from '../stack-file/limits.ts';
import type { FleetStackInput } from './generated/documents.ts';
import { readSource } from './stack-source.ts';

/** What is wrong with the document itself the server says, with its line. */
const stacksIn = (document: string): { name: string; files: string[] }[] => {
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

/** @param path of the document, where theirs begin. @throws Complaint BAD_STACK_FILE with the lines */
export const fleetStacks = (document: string, path: string, env: NodeJS.ProcessEnv): FleetStackInput[] => {
  const folder = path === '-' ? process.cwd() : dirname(resolve(path));
  return stacksIn(document).map(({ name, files }) => ({
    stack: name,
    ...readSource(
      name,
      files.map((file) => resolve(folder, file)),
      env,
    ).source,
  }));
};
