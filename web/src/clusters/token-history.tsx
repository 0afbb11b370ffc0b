// Says who rotated and who revealed a join token last.
import { JoinTokensDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { TimeSpan } from '../ui/time.tsx';
import type { Role } from './roles.ts';

const formatActor = (actor: { kind: string; name: string } | null): string =>
  actor === null ? '' : actor.kind === 'EXTERNAL' ? ' with docker' : ` by ${actor.name}`;

export const TokenHistory = ({ cluster, role }: { cluster: string; role: Role }) => {
  const { data } = useLiveQuery(JoinTokensDocument, { cluster }, { topics: [] });
  const token = data?.cluster?.joinTokens.find((joinToken) => joinToken.role === role);
  if (!token?.rotatedAt && !token?.revealedAt) return null;
  return (
    <p className="small quiet">
      {token.rotatedAt && (
        <>
          This token was rotated <TimeSpan at={token.rotatedAt} /> ago{formatActor(token.rotatedBy)}.{' '}
        </>
      )}
      {token.revealedAt && (
        <>
          Last revealed <TimeSpan at={token.revealedAt} /> ago{formatActor(token.revealedBy)}.
        </>
      )}
    </p>
  );
};
