// Shows a failure as one short sentence, with its details and its hint below.
import { Link } from 'wouter';
import { Hint } from './hint.tsx';
import { labelMessage } from './label-message.ts';
import { splitFailure } from './split-failure.ts';

export const FailureText = ({ message, hint }: { message: string; hint?: string | null | undefined }) => {
  const { summary, details, operationId } = splitFailure(message);
  return (
    <>
      <b>{labelMessage('Error', summary)}</b>
      {details.length > 0 && <p className="failure-details">{details.join('\n')}</p>}
      <Hint text={hint} />
      {operationId && (
        <p>
          <Link href={`/activity/${operationId}`}>Show its progress</Link>
        </p>
      )}
    </>
  );
};
