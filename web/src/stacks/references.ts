// Finds the files that a stack refers to, and matches the uploaded files to them.
import { loadStack } from '../../../stack-file/load.ts';
import { StackFileError } from '../../../stack-file/value.ts';
import type { Attachment, StackSource } from './source.ts';

/** `path` is absolute. */
export type FileReference = { path: string; kind: 'env file' | 'secret' | 'config' };

/** Returns null if the stack files are invalid. The server reports why. */
export const findReferences = ({ files, folder, variables }: StackSource): FileReference[] | null => {
  const kinds = new Map<string, FileReference['kind']>();
  try {
    const { file } = loadStack(
      files.map(({ name, content }) => ({ name, text: content })),
      {
        folder,
        getVariable: (name) => (Object.hasOwn(variables, name) ? (variables[name] ?? null) : null),
        readFile: (path) => {
          kinds.set(path, 'env file');
          return new Uint8Array();
        },
      },
    );
    for (const kind of ['config', 'secret'] as const)
      for (const { file: path } of Object.values<{ file?: string }>(file[`${kind}s`] ?? {}))
        if (path) kinds.set(path, kind);
  } catch (error) {
    if (error instanceof StackFileError) return null;
    throw error;
  }
  return [...kinds].map(([path, kind]) => ({ path, kind }));
};

const getFileName = (path: string): string => path.replace(/.*[\\/]/, '');

/**
 * Returns the attachment for each path that has one. A browser tells only the name of an uploaded file, so it
 * matches if exactly one reference has that name. The last upload wins.
 */
export const matchAttachments = (
  references: readonly FileReference[],
  attachments: readonly Attachment[],
): Map<string, Attachment> =>
  new Map(
    attachments.flatMap((attachment): [string, Attachment][] => {
      const [match, ...others] = references.filter(({ path }) =>
        [path, getFileName(path)].includes(attachment.path),
      );
      return match && others.length === 0 ? [[match.path, attachment]] : [];
    }),
  );
