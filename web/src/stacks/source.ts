// The source of a stack deployment: the stack files, their variables and the files that they refer to.
import { checkReferencedSize } from '../../../stack-file/limits.ts';

export type StackFile = { name: string; content: string };
/** `path` is absolute, or the name of an uploaded file that is matched to a reference by that name. */
export type Attachment = { id: string; path: string; content: string; isStored?: boolean };
export type StackSource = {
  name: string;
  files: readonly StackFile[];
  /** The folder to which the paths in the files are relative. */
  folder: string;
  /** A variable that is absent is not set. */
  variables: Readonly<Record<string, string>>;
  attachments: readonly Attachment[];
};

const variablePattern = /\$(?:\$|\{([A-Za-z_]\w*)(?::?-([^}]*)|[^}]*)\}|([A-Za-z_]\w*))/g;

/** Returns the variables that the files use, in order, with their defaults. `$$` is an escaped dollar sign. */
export const findVariables = (files: readonly StackFile[]): Map<string, string | null> => {
  const variables = new Map<string, string | null>();
  for (const { content } of files)
    for (const [, braced, fallback, plain] of content.replace(/^\s*#.*/gm, '').matchAll(variablePattern)) {
      const name = braced ?? plain;
      if (name !== undefined) variables.set(name, variables.get(name) ?? fallback ?? null);
    }
  return variables;
};

/**
 * Checks the size before sending, because the server cannot name the files in a request that is too large to
 * read.
 */
export const checkAttachments = (attachments: readonly Attachment[]): string | null =>
  checkReferencedSize(
    attachments.map(({ path, content }) => [
      path,
      Math.floor((content.length * 3) / 4) - (/=*$/.exec(content.slice(-2))?.[0].length ?? 0),
    ]),
  );

let nextAttachmentId = 0;

export const readAttachment = async (file: File, path: string): Promise<Attachment> => {
  const bytes = new Uint8Array(await file.arrayBuffer());
  let text = '';
  // The bytes are converted in chunks: a call accepts a limited number of arguments, and a string built byte
  // by byte needs 30 times its size in memory.
  for (let start = 0; start < bytes.length; start += 8_192)
    text += String.fromCharCode(...bytes.subarray(start, start + 8_192));
  return { id: String(nextAttachmentId++), path, content: btoa(text) };
};
