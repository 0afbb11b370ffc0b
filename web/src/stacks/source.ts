// What is sent for a stack: its file, its variables, and the files that it names.
import { useState } from 'react';
import { checkReferencedSize } from '../../../stack-file/limits.ts';

export type Attachment = { id: string; path: string; content: string };
export type Source = {
  name: string;
  text: string;
  variables: Readonly<Record<string, string>>;
  attachments: readonly Attachment[];
};

const references = /\$(?:\$|\{([A-Za-z_]\w*)[^}]*\}|([A-Za-z_]\w*))/g;

/** Variables that the text uses, in its order. `$$` is a dollar sign. */
export const variablesIn = (text: string): string[] => [
  ...new Set([...text.matchAll(references)].flatMap(([, braced, plain]) => braced ?? plain ?? [])),
];

/** The part of an input that planStack and deployStack share. Variables without a value are not set. */
export const inputOf = (cluster: string, { name, text, variables, attachments }: Source) => ({
  cluster,
  stack: name.trim(),
  files: [{ name: 'stack.yml', content: text }],
  attachments: attachments.map(({ path, content }) => ({ path, content, encoding: 'BASE64' as const })),
  variables: variablesIn(text).flatMap((key) => {
    const value = variables[key];
    return value ? [{ name: key, value }] : [];
  }),
});

/** Says it before the files are sent: the server cannot name the files of a request that is too large to read. */
export const checkAttachments = (attachments: readonly Attachment[]): string | null =>
  checkReferencedSize(
    attachments.map(({ path, content }) => [
      path,
      Math.floor((content.length * 3) / 4) - (/=*$/.exec(content.slice(-2))?.[0].length ?? 0),
    ]),
  );

let attached = 0;

export const attachmentOf = async (file: File): Promise<Attachment> => {
  const bytes = new Uint8Array(await file.arrayBuffer());
  let text = '';
  // A call takes only so many arguments, and a string built byte by byte needs 30 times its size in memory.
  for (let start = 0; start < bytes.length; start += 8_192)
    text += String.fromCharCode(...bytes.subarray(start, start + 8_192));
  return { id: String(attached++), path: file.name, content: btoa(text) };
};

const textKey = (name: string): string => `skep-stack-${name}`;
/** Of a stack that is not there yet. */
const newName = 'skep-new-stack';

/** For the next deployment of the same stack. A new one begins empty. */
export const keepText = ({ name, text }: Source): void => {
  sessionStorage.removeItem(textKey(''));
  sessionStorage.removeItem(newName);
  sessionStorage.setItem(textKey(name.trim()), text);
};

/** What was typed survives a look at another page, but for values and attached files: they may be secret. */
export const useSource = (first: string): [Source, (part: Partial<Source>) => void] => {
  const [source, setSource] = useState<Source>(() => ({
    name: first || (sessionStorage.getItem(newName) ?? ''),
    text: sessionStorage.getItem(textKey(first)) ?? '',
    variables: {},
    attachments: [],
  }));
  const change = (part: Partial<Source>): void => {
    if (part.text !== undefined) sessionStorage.setItem(textKey(first), part.text);
    if (part.name !== undefined) sessionStorage.setItem(newName, part.name);
    setSource((before) => ({ ...before, ...part }));
  };
  return [source, change];
};
