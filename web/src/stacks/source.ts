// The source of a stack deployment: the stack file, its variables and its referenced files.
import { useState } from 'react';
import { checkReferencedSize } from '../../../stack-file/limits.ts';

export type Attachment = { id: string; path: string; content: string };
export type StackSource = {
  name: string;
  text: string;
  variables: Readonly<Record<string, string>>;
  attachments: readonly Attachment[];
};

const variablePattern = /\$(?:\$|\{([A-Za-z_]\w*)[^}]*\}|([A-Za-z_]\w*))/g;

/** Returns the variables that the text references, in order. `$$` is an escaped dollar sign. */
export const findVariableNames = (text: string): string[] => [
  ...new Set([...text.matchAll(variablePattern)].flatMap(([, braced, plain]) => braced ?? plain ?? [])),
];

/** Builds the input that planStack and deployStack share. Variables without a value are omitted. */
export const toStackInput = (cluster: string, { name, text, variables, attachments }: StackSource) => ({
  cluster,
  stack: name.trim(),
  files: [{ name: 'stack.yml', content: text }],
  attachments: attachments.map(({ path, content }) => ({ path, content, encoding: 'BASE64' as const })),
  variables: findVariableNames(text).flatMap((key) => {
    const value = variables[key];
    return value ? [{ name: key, value }] : [];
  }),
});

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

export const readAttachment = async (file: File): Promise<Attachment> => {
  const bytes = new Uint8Array(await file.arrayBuffer());
  let text = '';
  // The bytes are converted in chunks: a call accepts a limited number of arguments, and a string built byte
  // by byte needs 30 times its size in memory.
  for (let start = 0; start < bytes.length; start += 8_192)
    text += String.fromCharCode(...bytes.subarray(start, start + 8_192));
  return { id: String(nextAttachmentId++), path: file.name, content: btoa(text) };
};

const getTextStorageKey = (name: string): string => `skep-stack-${name}`;
/** The storage key for the name of a stack that does not exist yet. */
const newStackNameKey = 'skep-new-stack';

/** Saves the text for the next deployment of the same stack, and clears the draft for a new stack. */
export const saveDeployedText = ({ name, text }: StackSource): void => {
  sessionStorage.removeItem(getTextStorageKey(''));
  sessionStorage.removeItem(newStackNameKey);
  sessionStorage.setItem(getTextStorageKey(name.trim()), text);
};

/**
 * The draft survives navigating to another page, except for variable values and attachments, which may be
 * secret.
 */
export const useStackSource = (initialName: string): [StackSource, (patch: Partial<StackSource>) => void] => {
  const [source, setSource] = useState<StackSource>(() => ({
    name: initialName || (sessionStorage.getItem(newStackNameKey) ?? ''),
    text: sessionStorage.getItem(getTextStorageKey(initialName)) ?? '',
    variables: {},
    attachments: [],
  }));
  const change = (patch: Partial<StackSource>): void => {
    if (patch.text !== undefined) sessionStorage.setItem(getTextStorageKey(initialName), patch.text);
    if (patch.name !== undefined) sessionStorage.setItem(newStackNameKey, patch.name);
    setSource((previous) => ({ ...previous, ...patch }));
  };
  return [source, change];
};
