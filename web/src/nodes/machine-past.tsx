// Lists the nodes that a machine has been, and the hosts that it replaced.
import { Section } from '../ui/page.tsx';
import { Timestamp } from '../ui/time.tsx';
import type { HostDetails } from './machine-facts.tsx';
import { describeLabel } from './state.ts';

const maxRows = 5;

export const MachinePastSection = ({ host: { memberships, replaces } }: { host: HostDetails }) => {
  const earlier = memberships.flatMap(({ leftAt, ...rest }) => (leftAt ? [{ ...rest, leftAt }] : []));
  if (earlier.length + replaces.length === 0) return null;
  return (
    <Section title="Earlier">
      {earlier.slice(0, maxRows).map(({ nodeId, role, labels, leftAt }) => (
        <p key={nodeId} className="small">
          {role === 'MANAGER' ? 'Manager' : 'Node'} <code>{nodeId.slice(0, 12)}</code>, left{' '}
          <Timestamp at={leftAt} />
          {labels.length > 0 && <span className="quiet"> ({labels.map(describeLabel).join(', ')})</span>}
        </p>
      ))}
      {earlier.length > maxRows && <p className="small quiet">And {earlier.length - maxRows} more.</p>}
      {replaces.map(({ id, name, replacedAt }) => (
        <p key={id} className="small">
          Replaced the host {name} <Timestamp at={replacedAt} />
        </p>
      ))}
    </Section>
  );
};
