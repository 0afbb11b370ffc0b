// Shows who gave a node its availability and its role, when and why.
import { Link } from 'wouter';
import { describeNodeChange } from '../../../shared/node-change-verbs.ts';
import { NodeLastChangesDocument } from '../../generated/documents.ts';
import { ChangeRow } from '../activity/rows.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { Section } from '../ui/page.tsx';

export const NodeLastChanges = ({ id }: { id: string }) => {
  const { data } = useLiveQuery(NodeLastChangesDocument, { id }, { topics: ['node'], onlyIds: [id] });
  const changes = [data?.node?.lastAvailabilityChange, data?.node?.lastRoleChange].flatMap(
    (change) => change ?? [],
  );
  if (changes.length === 0) return null;
  return (
    <Section title="Availability and role">
      <ul className="lately">
        {changes.map((change) => (
          <ChangeRow
            key={change.new}
            at={change.at}
            reason={change.reason}
            end={change.operation && <Link href={`/activity/${change.operation.id}`}>Details</Link>}
          >
            {describeNodeChange(change)}
          </ChangeRow>
        ))}
      </ul>
    </Section>
  );
};
