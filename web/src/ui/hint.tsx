// Shows the hint of a refusal: one paragraph for each thing to do, with its command ready to copy.

import { Fragment } from 'react';
import { CopyField } from './copy-field.tsx';
import { labelMessage } from './label-message.ts';

/** The server ends a line with the command that grants access. */
const grantPattern = /^(.+:) (skep (?:host add|host update|key create|account update) .+)$/;

export const Hint = ({ text }: { text: string | null | undefined }) =>
  text?.split('\n').map((line) => {
    const [, instruction = line, command] = grantPattern.exec(line) ?? [];
    return (
      <Fragment key={line}>
        <p>{labelMessage('Hint', instruction)}</p>
        {command && <CopyField label="command" text={command} />}
      </Fragment>
    );
  });
