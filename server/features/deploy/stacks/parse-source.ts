// Parses the caller's files into a stack. This runs in a parser thread.

import { toAbsolutePath } from '../../../../stack-file/path.ts';
import { ignoredFile, readStack, type Stack } from '../../../../stack-file/stack.ts';
import { StackFileError } from '../../../../stack-file/value.ts';
import { Failure } from '../../../platform/failure.ts';
import type { AttachmentInput, SourceTexts, StackFileInput, VariableInput } from './source.ts';

/** @throws Failure BAD_USER_INPUT with the line of every error. */
export const parseSource = (name: string, source: SourceTexts): Stack => {
  const files: StackFileInput[] = JSON.parse(source.files);
  const attachments: AttachmentInput[] = JSON.parse(source.attachments) ?? [];
  const variables: VariableInput[] = JSON.parse(source.variables) ?? [];
  const folder = source.folder ?? '/';
  const contents = new Map(
    attachments.map(({ path, content, encoding }) => [
      toAbsolutePath(folder, path),
      Buffer.from(content, encoding === 'BASE64' ? 'base64' : 'utf8'),
    ]),
  );
  const values = new Map(variables.map((entry) => [entry.name, entry.value]));
  try {
    return readStack(
      name,
      files.map((entry) => ({ name: entry.name, text: entry.content })),
      {
        folder,
        mayOmitFile: source.reuseAttachments ?? false,
        getVariable: (key) => values.get(key) ?? null,
        readFile: (path) => {
          const content = source.ignoreAttachments ? ignoredFile : contents.get(path);
          if (!content) throw new Error('this file was not sent');
          return content;
        },
      },
    );
  } catch (error) {
    if (!(error instanceof StackFileError)) throw error;
    throw new Failure('BAD_USER_INPUT', error.message, 'correct the stack file; nothing was changed', {
      stackErrors: error.problems,
      isMultiline: true,
    });
  }
};
