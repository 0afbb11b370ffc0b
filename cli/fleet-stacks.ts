// Reads the stack files that a fleet document references. They are sent with the document because the server
// does not store them.

import { dirname, resolve } from 'node:path';
import { isObject } from '../shared/json.ts';
import {
  composeDocuments,
  measureExpansion,
  replaceLoneCarriageReturns,
} from '../stack-file/bounded-yaml.ts';
import { createFleetBudget, fleetLimits } from '../stack-file/limits.ts';
import type { FileOptions, ImageOptions } from './commands/stack-options.ts';
import type { FleetStackInput } from './generated/documents.ts';
import { readRegistryCredentials } from './registry-auth.ts';
import { readStackSource, readVariables } from './stack-source.ts';

export type FleetStackOptions = Pick<FileOptions, 'variablesFile'> & ImageOptions;

/** Returns no stacks for an invalid document, because the server reports its errors with line numbers. */
const findStacks = (
  document: string,
): { name: string; files: string[]; hostFolder: string | undefined }[] => {
  if (document.length > fleetLimits.fileCharacters) return [];
  let value: unknown;
  try {
    const [parsed] = composeDocuments(replaceLoneCarriageReturns(document), {
      uniqueKeys: false,
      logLevel: 'error',
    });
    if (!parsed || parsed.errors.length > 0) return [];
    measureExpansion(parsed.contents, createFleetBudget());
    value = parsed.toJS();
  } catch {
    return [];
  }
  const stacks = isObject(value) && Array.isArray(value.stacks) ? value.stacks : [];
  return stacks.flatMap((stack: unknown) => {
    if (!isObject(stack) || typeof stack.name !== 'string' || !Array.isArray(stack.files)) return [];
    const hostFolder = typeof stack.hostFolder === 'string' ? stack.hostFolder : undefined;
    return stack.files.every((file) => typeof file === 'string')
      ? [{ name: stack.name, files: stack.files, hostFolder }]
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
  { variablesFile = [], resolveImage, withRegistryAuth }: FleetStackOptions,
  env: NodeJS.ProcessEnv,
  warn: (line: string) => void,
): FleetStackInput[] => {
  const folder = path === '-' ? process.cwd() : dirname(resolve(path));
  const variables = readVariables({ composeFile: [[path]], variablesFile }, env, warn);
  return findStacks(document).map(({ name, files, hostFolder }) => {
    const paths = files.map((file) => resolve(folder, file));
    const { source, images } = readStackSource(name, paths, variables, hostFolder);
    const credentials = withRegistryAuth ? readRegistryCredentials(images, env, warn) : undefined;
    return { stack: name, resolveImage, credentials, ...source };
  });
};
