// Lists the agents whose connection was rejected, each with a remedy.

import { RejectedDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { labelMessage } from '../ui/label-message.ts';
import { Section } from '../ui/page.tsx';
import { TimeSpan } from '../ui/time.tsx';

/** @param since shows only rejections from this time on. The default is the last 24 hours. */
export const RejectedAgents = ({ since }: { since?: string }) => {
  const { data } = useLiveQuery(
    RejectedDocument,
    {},
    { topics: ['problem', 'host'], pause: usePermission()('host:read') !== null },
  );
  const rejected = (data?.rejectedAgents ?? []).filter(({ at }) => since === undefined || at >= since);
  if (rejected.length === 0) return null;
  return (
    <Section title="Rejected agents" text={since === undefined ? 'In the last 24 hours' : undefined}>
      <ul className="list">
        {rejected.map(({ at, hostname, message, remedy, sourceAddress }) => (
          <li key={`${hostname} ${at}`}>
            <i className="mark warn" aria-hidden="true" />
            <div>
              <h3>
                {hostname}{' '}
                <span className="since">
                  <TimeSpan at={at} /> ago{sourceAddress && `, from ${sourceAddress}`}
                </span>
              </h3>
              <p>
                {labelMessage('Cause', message)}. {labelMessage('Hint', remedy)}.
              </p>
            </div>
          </li>
        ))}
      </ul>
    </Section>
  );
};
