// Turns what a caller sent into a stack. This runs in a parser thread.
import { readStack, type Stack } from '../../../stack-file/stack.ts';
import { StackFileError } from '../../../stack-file/value.ts';
import { Failure } from '../../platform/failure.ts';
import type { AttachmentInput, Source, StackFileInput, VariableInput } from './source.ts';

export type SourceTexts = Pick<Source, 'files' | 'attachments' | 'variables' | 'folder'>;

/** @throws Failure BAD_USER_INPUT with the lines of everything that is wrong */
export const parseSource = (name: string, source: SourceTexts): Stack => {
  const files: StackFileInput[] = JSON.parse(source.files);
  const attachments: AttachmentInput[] = JSON.parse(source.attachments) ?? [];
  const variables: VariableInput[] = JSON.parse(source.variables) ?? [];
  const folder = source.folder ?? '/';
  const contents = new Map(
    attachments.map(({ path, content, encoding }) => [
      path.startsWith('/') ? path : `${folder.replace(/\/$/, '')}/${path.replace(/^\.\//, '')}`,
      Buffer.from(content, encoding === 'BASE64' ? 'base64' : 'utf8'),
    ]),
  );
  const values = new Map(variables.map((each) => [each.name, each.value]));
  try {
    return readStack(
      name,
      files.map((each) => ({ name: each.name, text: each.content })),
      {
        folder,
        variable: (key) => values.get(key) ?? null,
        read: (path) => {
          const found = contents.get(path);
          if (!found) throw new Error('this file was not sent');
          return found;
        },
      },
    );
  } catch (error) {
    if (!(error instanceof StackFileError)) throw error;
    throw new Failure('BAD_USER_INPUT', error.message, 'correct the stack file; nothing was changed', {
      stackErrors: error.problems,
    });
  }
};
