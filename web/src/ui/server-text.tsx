// Shows a server message. Its advice for the command line appears only on request.
import { type ReactNode, useState } from 'react';
import { labelMessage, type MessageLabel } from './label-message.ts';
import { removeCommandAdvice } from './remove-command-advice.ts';

/** Only a hint can be hidden completely, because any other message states a fact. */
export const ServerText = ({ text, label }: { text: string; label?: MessageLabel }): ReactNode => {
  const [isExpanded, setExpanded] = useState(false);
  const shortText = removeCommandAdvice(text) || (label === 'Hint' ? '' : text);
  const shown = isExpanded ? text : shortText;
  return (
    <>
      {label ? labelMessage(label, shown) : shown}
      {shortText !== text && (
        <>
          {' '}
          <button
            type="button"
            className="inline-toggle"
            aria-expanded={isExpanded}
            onClick={() => setExpanded(!isExpanded)}
          >
            {isExpanded ? 'Hide command' : 'Show command'}
          </button>
        </>
      )}
    </>
  );
};
