// A dialog whose result is displayed only once, such as a new API key.

import { type ReactNode, useState } from 'react';
import type { Permission } from '../../../shared/permissions.ts';
import type { LiveOperation } from '../live/store.ts';
import type { ApiError } from '../live/transport.ts';
import { useRequestState } from '../live/use-request-state.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { ReasonField } from '../ui/field.tsx';
import { ErrorList } from '../ui/notice.tsx';
import { FindingList } from './finding-list.tsx';
import { listFindings } from './group-findings.ts';

type Outcome = { failure: ApiError | null; warnings: LiveOperation['warnings'] };

/** @param run performs the action and returns the value to display, and the failure and warnings of its operation. */
export const OneTimeResultDialog = <Result,>({
  title,
  text,
  submitLabel,
  permission,
  incompleteReason,
  run,
  children,
  renderResult,
  onClose,
}: {
  title: string;
  text: string;
  /** The label of the submit button. */
  submitLabel: string;
  permission: Permission;
  /** What is missing from the fields, if their `required` attribute cannot express it. */
  incompleteReason?: string | undefined;
  run: (reason: string | null) => Promise<{ result: Result | null; operation: Outcome | null }>;
  /** The form fields. Mandatory ones must have the `required` attribute. */
  children?: ReactNode;
  renderResult: (result: Result) => ReactNode;
  onClose: () => void;
}) => {
  const [reason, setReason] = useState('');
  const [result, setResult] = useState<Result | null>(null);
  const [warnings, setWarnings] = useState<Outcome['warnings']>([]);
  const { errors, setErrors, isBusy, track } = useRequestState();
  const permissionError = usePermission()(permission);
  const disabledReason = permissionError ?? incompleteReason ?? null;
  const start = async (): Promise<void> => {
    if (isBusy || disabledReason !== null) return;
    await track(async () => {
      setErrors([]);
      const response = await run(reason.trim() || null);
      setErrors(response.operation?.failure ? [response.operation.failure] : []);
      setWarnings(response.operation?.warnings ?? []);
      setResult(response.result);
    });
  };
  if (result !== null)
    return (
      <Dialog
        key="shown"
        title={title}
        onClose={onClose}
        footer={
          <Button variant="main" onClick={onClose}>
            Done
          </Button>
        }
      >
        {renderResult(result)}
        <FindingList findings={listFindings({ guards: [], warnings })} clusterId={undefined} />
      </Dialog>
    );
  return (
    <Dialog
      title={title}
      text={text}
      onSubmit={() => void start()}
      onClose={onClose}
      footer={
        <>
          <Button onClick={onClose}>Cancel</Button>
          <Button type="submit" variant="main" isBusy={isBusy} disabledReason={disabledReason}>
            {submitLabel}
          </Button>
        </>
      }
    >
      {permissionError && <div className="warning">{permissionError}.</div>}
      {children}
      {incompleteReason && <p className="note">{incompleteReason}</p>}
      <ErrorList errors={errors} />
      <ReasonField value={reason} onChange={setReason} />
    </Dialog>
  );
};
