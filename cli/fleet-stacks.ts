// Reads the stack files that a fleet document references. They are sent with the document because the server
// does not store them.

import { dirname, isAbsolute, join } from 'node:path';
import { isObject, type Json } from '../shared/json.ts';
import {
  composeDocuments,
  measureExpansion,
  replaceLoneCarriageReturns,
} from '../stack-file/bounded-yaml.ts';
import { createFleetBudget, fleetLimits } from '../stack-file/limits.ts';
import type { FileOptions, ImageOptions } from './commands/stack-options.ts';
import { ClusterNamesDocument, type FleetStackInput } from './generated/documents.ts';
import { readRegistryCredentials } from './registry-auth.ts';
import type { Session } from './session.ts';
import { readStackSource, readVariables } from './stack-source.ts';

export type FleetStackOptions = Pick<FileOptions, 'variablesFile'> & ImageOptions;

/** Returns no fields for an invalid document, because the server reports its errors with line numbers. */
const parseDocument = (document: string): Json => {
  if (document.length > fleetLimits.fileCharacters) return {};
  try {
    const [parsed] = composeDocuments(replaceLoneCarriageReturns(document), {
      uniqueKeys: false,
      logLevel: 'error',
    });
    if (!parsed || parsed.errors.length > 0) return {};
    measureExpansion(parsed.contents, createFleetBudget());
    const value: unknown = parsed.toJS();
    return isObject(value) ? value : {};
  } catch {
    return {};
  }
};

const findStacks = (document: Json): { name: string; files: string[]; hostFolder: string | undefined }[] => {
  const stacks = Array.isArray(document.stacks) ? document.stacks : [];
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
export const readFleetStacks = async (
  session: Session,
  document: string,
  path: string,
  { variablesFile = [], resolveImage, withRegistryAuth }: FleetStackOptions,
  env: NodeJS.ProcessEnv,
): Promise<FleetStackInput[]> => {
  const variables = readVariables({ composeFile: [[path]], variablesFile }, env, session.err);
  const parsed = parseDocument(document);
  const findCluster = async () => {
    const ref = String(parsed.cluster);
    const clusters = (await session.request(ClusterNamesDocument, {})).clusters.filter(
      ({ state }) => state !== 'DISSOLVED',
    );
    return (
      clusters.find(({ id, name }) => id === ref || name === ref) ??
      clusters.find(({ name }) => name.toLowerCase() === ref.toLowerCase()) ??
      null
    );
  };
  const inputs: FleetStackInput[] = [];
  for (const { name: stack, files, hostFolder } of findStacks(parsed)) {
    // The paths stay relative, so that a linked working folder counts as it does for `stack deploy`.
    const paths = files.map((file) => (isAbsolute(file) ? file : join(dirname(path), file)));
    const { source, images } = await readStackSource(
      session,
      { stack, paths, env: variables, hostFolder },
      findCluster,
    );
    const credentials = withRegistryAuth ? readRegistryCredentials(images, env, session.err) : undefined;
    inputs.push({ stack, resolveImage, credentials, ...source });
  }
  return inputs;
};
