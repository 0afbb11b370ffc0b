// Collects the inputs of a deployment: the stack files, and only the files and variables that they reference.
import type { LoadEnvironment } from './load.ts';
import { toAbsolutePath } from './path.ts';
import { readStack, type Stack } from './stack.ts';
import type { SourceFile } from './yaml.ts';

export type FileResolver = {
  resolveFile: (written: string) => string;
  /** Where each referenced file is read, by the path that the server resolves. */
  locations: ReadonlyMap<string, string>;
};

/** The server resolves all paths against `folder`, although the files are read wherever `locateFile` says. */
export const createFileResolver = (options: {
  folder: string;
  locateFile: (written: string) => string;
  isSameFile: (left: string, right: string) => boolean;
  createError: (message: string) => Error;
}): FileResolver => {
  const locations = new Map<string, string>();
  const resolveFile = (written: string): string => {
    const [sent, location] = [toAbsolutePath(options.folder, written), options.locateFile(written)];
    const other = locations.get(sent) ?? location;
    if (!options.isSameFile(other, location))
      throw options.createError(
        `In the host folder, both ${other} and ${location} would be ${sent}. Rename one of them.`,
      );
    locations.set(sent, other);
    return other;
  };
  return { resolveFile, locations };
};

export type CollectedStack = {
  stack: Stack;
  files: readonly SourceFile[];
  attachments: { path: string; location: string; bytes: Uint8Array }[];
  variables: ReadonlyMap<string, string>;
  folder: string;
};

/** @throws StackFileError */
export const collectStack = (
  name: string,
  files: readonly SourceFile[],
  environment: LoadEnvironment & FileResolver,
): CollectedStack => {
  const variables = new Map<string, string>();
  const contents = new Map<string, Uint8Array>();
  const stack = readStack(name, files, {
    ...environment,
    getVariable: (variable, use) => {
      const value = environment.getVariable(variable, use);
      if (value !== null) variables.set(variable, value);
      return value;
    },
    readFile: (location, isEnvFile) => {
      const bytes = contents.get(location) ?? environment.readFile(location, isEnvFile);
      contents.set(location, bytes);
      return bytes;
    },
  });
  const attachments = [...contents].flatMap(([location, bytes]) =>
    [...environment.locations]
      .filter(([, other]) => other === location)
      .map(([path]) => ({ path, location, bytes })),
  );
  return { stack, files, attachments, variables, folder: environment.folder };
};

/** The fields of `deployStack` that describe the source. */
export type SourceInput = {
  files: { name: string; content: string }[];
  attachments: { path: string; content: string; encoding: 'BASE64' }[];
  variables: { name: string; value: string }[];
  folder: string;
};

export const toSourceInput = (
  { files, attachments, variables, folder }: CollectedStack,
  toBase64: (bytes: Uint8Array) => string,
): SourceInput => ({
  files: files.map(({ name, text }) => ({ name, content: text })),
  attachments: attachments.map(({ path, bytes }) => ({ path, content: toBase64(bytes), encoding: 'BASE64' })),
  variables: [...variables].map(([name, value]) => ({ name, value })),
  folder,
});
