// The dialog that silences a problem for a time.
import { useState } from 'react';
import { CreateSilenceDocument } from '../../generated/documents.ts';
import type { Action } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { ProblemSummary } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { Choice } from '../ui/field.tsx';

const durations = [
  ['1', '1 hour'],
  ['4', '4 hours'],
  ['24', '1 day'],
  ['168', '1 week'],
] as const;

export default ({ problem, onClose }: { problem: ProblemSummary; onClose: () => void }) => {
  const request = useRequest();
  const [hours, setHours] = useState<(typeof durations)[number][0]>('4');
  const input = { problem: problem.id, seconds: Number(hours) * 3_600 };
  const action: Action = {
    title: 'Silence',
    subject: `“${problem.what}”`,
    meaning: 'It stays listed, but starts no notification unless it becomes more severe.',
    permission: 'problem:silence',
    key: JSON.stringify(input),
    run: async (args) =>
      (await request(CreateSilenceDocument, { input: { ...input, ...args } })).createSilence.operation,
  };
  return (
    <ActionDialog action={action} requiresReason onClose={onClose}>
      <Choice label="Duration" value={hours} choices={durations} onChange={setHours} />
    </ActionDialog>
  );
};
