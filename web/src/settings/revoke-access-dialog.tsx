// The dialog that ends the access of a user or key, together with the credentials that they leave behind.
import { useState } from 'react';
import {
  RemainingAccessDocument,
  type RemainingAccessQuery,
  RevokeAccessDocument,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { Checkbox } from '../ui/field.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { TimeSpan } from '../ui/time.tsx';

type Holder = { id: string; name: string; kind: 'API_KEY' | 'PERSON' };
type Item = NonNullable<RemainingAccessQuery['remainingAccess']>['items'][number];

export const revokeAccessTitle = 'Revoke all access';

const meanings: Readonly<Record<Holder['kind'], string>> = {
  API_KEY: 'The key stops working at once, and so does everything that is checked below.',
  PERSON:
    'They are signed out, any account of theirs is blocked, and everything that is checked below stops working.',
};

const formatLabel = ({ kind, name }: Item): string => {
  if (kind === 'JOIN_TOKEN') return `Rotate the ${name}`;
  return kind === 'INVITATION' ? `Revoke the invitation for ${name}` : `Revoke ${name}`;
};

const LastUse = ({ at }: { at: string | null }) =>
  at ? (
    <>
      It was last used <TimeSpan at={at} /> ago.
    </>
  ) : (
    'It was never used.'
  );

export const RevokeAccessDialog = ({ holder, onClose }: { holder: Holder; onClose: () => void }) => {
  const [keptIds, setKeptIds] = useState<readonly string[]>([]);
  const { data, errors, loading, reload } = useLiveQuery(
    RemainingAccessDocument,
    { holder: holder.id },
    { topics: ['operation'] },
  );
  const items = data?.remainingAccess?.items.filter(({ isRevocable }) => isRevocable);
  const action = createAction(
    useRequest(),
    RevokeAccessDocument,
    { holder: holder.id, keep: keptIds.filter((id) => items?.some(({ itemId }) => itemId === id)) },
    {
      title: revokeAccessTitle,
      subject: `of ${holder.name}`,
      meaning: meanings[holder.kind],
      confirm: holder.name,
    },
  );
  return (
    <ActionDialog
      action={action}
      incompleteReason={data === undefined && 'Skep could not list what they leave behind.'}
      onClose={onClose}
    >
      <ErrorList errors={errors} onRetry={reload} />
      {loading && <Loading what="credentials" />}
      {items?.length === 0 && <p className="quiet">There are no other credentials to revoke.</p>}
      {items?.map((item) => {
        const { kind, itemId, name, detail, lastUsedAt } = item;
        return (
          <Checkbox
            key={itemId}
            label={formatLabel(item)}
            text={
              <>
                {name} {detail}. {kind === 'API_KEY' && <LastUse at={lastUsedAt} />}
              </>
            }
            isOn={!keptIds.includes(itemId)}
            onChange={(isOn) =>
              setKeptIds(isOn ? keptIds.filter((id) => id !== itemId) : [...keptIds, itemId])
            }
          />
        );
      })}
    </ActionDialog>
  );
};
