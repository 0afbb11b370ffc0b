// Shows the hint of a refusal that has no next steps, such as a stored one: one paragraph for each thing to do.

import { Fragment } from 'react';
import { CopyField } from './copy-field.tsx';
import { ServerText } from './server-text.tsx';

/** This frozen fallback serves only hints without steps, such as stored ones. Without a match, the line is shown whole. */
const fallbackCommandPattern = /^(.+:) (skep (?:host add|host update|key create|account update) .+)$/;

export const Hint = ({ text }: { text: string | null | undefined }) =>
  text?.split('\n').map((line) => {
    const [, instruction = line, command] = fallbackCommandPattern.exec(line) ?? [];
    return (
      <Fragment key={line}>
        <p>
          <ServerText label="Hint" text={instruction} />
        </p>
        {command && <CopyField label="command" text={command} />}
      </Fragment>
    );
  });
