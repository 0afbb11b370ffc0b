// Explains why services cannot be loaded and how to fix it. An agent runs service commands only if it is
// configured to allow them.

import type { ApiError } from '../live/transport.ts';
import { CopyField } from '../ui/copy-field.tsx';
import { labelMessage } from '../ui/label-message.ts';
import { EmptyState, ErrorList } from '../ui/notice.tsx';

export const ServicesUnavailable = ({
  errors,
  onRetry,
}: {
  errors: readonly ApiError[];
  onRetry: () => void;
}) => {
  if (!errors.some(({ code }) => code === 'NOT_ALLOWED'))
    return <ErrorList errors={errors} onRetry={onRetry} />;
  return (
    <EmptyState title="No agent on a manager allows services">
      <p>
        Set this in <code>/etc/skep/agent.env</code> on a manager, or better on every manager, and restart the
        agent:
      </p>
      <CopyField label="setting" text="SKEP_AGENT_ALLOW=default,services" />
      {errors.map(({ message }) => (
        <p key={message} className="small quiet">
          {labelMessage('Cause', message)}
        </p>
      ))}
    </EmptyState>
  );
};
