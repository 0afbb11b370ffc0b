// Shows the `docker swarm join …` command for a machine without an agent. Revealing the token is recorded in
// the audit log.

import { useState } from 'react';
import { RevealJoinTokenDocument } from '../../generated/documents.ts';
import { FindingList } from '../actions/finding-list.tsx';
import { type CodedFinding, listFindings } from '../actions/group-findings.ts';
import type { ClusterSummary } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { useRequestState } from '../live/use-request-state.ts';
import { Button } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { ReasonField } from '../ui/field.tsx';
import { ErrorList } from '../ui/notice.tsx';
import { JoinRoleChoice } from './join-role-choice.tsx';
import type { Role } from './roles.ts';
import { TokenHistory } from './token-history.tsx';

export const JoinCommandDialog = ({ cluster, onClose }: { cluster: ClusterSummary; onClose: () => void }) => {
  const request = useRequest();
  const [role, setRole] = useState<Role>('WORKER');
  const [reason, setReason] = useState('');
  const [command, setCommand] = useState<string | null>(null);
  const [warnings, setWarnings] = useState<readonly CodedFinding[]>([]);
  const { errors, setErrors, track } = useRequestState();
  const revealCommand = (): Promise<void> =>
    track(async () => {
      const { revealJoinToken } = await request(RevealJoinTokenDocument, {
        input: { cluster: cluster.id, role, reason: reason.trim() || null },
      });
      const { failure } = revealJoinToken.operation;
      setWarnings(listFindings(revealJoinToken.operation));
      setErrors(failure ? [failure] : []);
      setCommand(revealJoinToken.command);
    });
  return (
    <Dialog
      title={`Join command for ${cluster.name}`}
      text="For machines without an agent. Anyone who has this command can join until you rotate the token."
      onSubmit={() => void revealCommand()}
      onClose={onClose}
      footer={
        <>
          <Button onClick={onClose}>{command ? 'Close' : 'Cancel'}</Button>
          {!command && (
            <Button type="submit" variant="main">
              Show the command
            </Button>
          )}
        </>
      }
    >
      <JoinRoleChoice
        cluster={cluster.id}
        value={role}
        onChange={(next) => {
          setRole(next);
          setCommand(null);
        }}
      />
      <TokenHistory cluster={cluster.id} role={role} />
      <ErrorList errors={errors} />
      {command && <FindingList findings={warnings} clusterId={cluster.id} />}
      {command ? (
        <CopyField text={command} label="join command" />
      ) : (
        <ReasonField value={reason} onChange={setReason} />
      )}
    </Dialog>
  );
};
