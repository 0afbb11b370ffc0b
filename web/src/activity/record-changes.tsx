// Shows the old and new values of each object that an audit record changed.
import '../style/activity.css';
import { type CompletedAction, groupChangesByTarget } from '../../../shared/activity/target-changes.ts';
import { formatEnum } from '../ui/format.ts';
import { ValueChanges } from '../versions/diff.tsx';

export const RecordChanges = ({ record }: { record: Omit<CompletedAction, 'input'> }) =>
  groupChangesByTarget(record).map(({ target, lifecycle, changes, isRolledBack }) => (
    <div key={`${target?.id} ${target?.name}`} className="changed-object" data-changed={target?.name}>
      {target && (
        <p>
          <b>{target.name}</b>{' '}
          <span className="quiet">
            {formatEnum(target.kind)}
            {(lifecycle || isRolledBack) && `, ${lifecycle ?? 'changed'}`}
            {isRolledBack && ' and then rolled back'}
          </span>
        </p>
      )}
      <ValueChanges changes={changes} showsKind={lifecycle === null} />
    </div>
  ));
