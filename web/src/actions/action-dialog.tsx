// The dialog before every action: what it does, what it costs, a safer way, and the reason. Then a message follows it.
import { type ReactNode, useEffect, useRef, useState } from 'react';
import type { Guard } from '../../generated/documents.ts';
import type { LiveOperation } from '../live/store.ts';
import { type ApiError, RequestError } from '../live/transport.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { ReasonField, TextField } from '../ui/field.tsx';
import { showMessage } from '../ui/message.tsx';
import { Errors } from '../ui/notice.tsx';
import { type Action, isOverridable } from './action.ts';
import { Cost } from './cost.tsx';
import { OperationMessage } from './operation-message.tsx';

/** Milliseconds after the last key until the dry run is sent. */
const restMs = 250;

/** For one submission: if the connection breaks and it is sent again, it is done once. */
const newKey = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, '0')).join(
    '',
  );

const errorsOf = (error: unknown): readonly ApiError[] => {
  if (error instanceof RequestError) return error.errors;
  throw error;
};

/** A safer way to the same goal. */
export type Better = { title: string; text: string; button: string; onChoose: () => void };

export const ActionDialog = ({
  action,
  children,
  aside,
  isComplete = true,
  betterOf,
  onStart,
  onClose,
}: {
  action: Action;
  /** What it asks beside the reason. */
  children?: ReactNode;
  /** Of a long form: what it changes. It stands beside it, above the cost and the reason. */
  aside?: ReactNode;
  /** Whether `children` have what they ask for. */
  isComplete?: boolean;
  /** From the answer of the dry run. */
  betterOf?: (verdict: LiveOperation) => Better | null;
  /** It was started; the dialog closes. */
  onStart?: (operation: LiveOperation) => void;
  onClose: () => void;
}) => {
  const [reason, setReason] = useState('');
  const [typed, setTyped] = useState('');
  const [overridden, setOverridden] = useState<Guard[]>([]);
  /** The newest answer of a dry run, and of which input it is. */
  const [checked, setChecked] = useState<{ key: string; verdict: LiveOperation } | null>(null);
  const [errors, setErrors] = useState<readonly ApiError[]>([]);
  const [isBusy, setBusy] = useState(false);
  /** Why it was not started. */
  const [refusal, setRefusal] = useState<string | null>(null);
  const submission = useRef(newKey());
  const latest = useRef(action);
  latest.current = action;
  const forbidden = usePermission()(action.permission);

  // biome-ignore lint/correctness/useExhaustiveDependencies: the key says when it is another action
  useEffect(() => {
    setErrors([]);
    submission.current = newKey();
    if (forbidden !== null || !isComplete) return setChecked(null);
    let isOld = false;
    const timer = setTimeout(async () => {
      try {
        const { key } = latest.current;
        const verdict = await latest.current.run({ dryRun: true });
        if (!isOld) setChecked({ key, verdict });
      } catch (error) {
        if (isOld) return;
        setChecked(null);
        setErrors(errorsOf(error));
      }
    }, restMs);
    return () => {
      isOld = true;
      clearTimeout(timer);
    };
  }, [action.key, isComplete, forbidden]);

  // An older answer stays in sight until the new one is here, but allows nothing.
  const shown = checked?.verdict ?? null;
  const verdict = checked?.key === action.key ? checked.verdict : null;
  const isChecking = forbidden === null && isComplete && verdict === null && errors.length === 0;
  const whyNot = (): string | null => {
    if (forbidden !== null) return forbidden;
    if (!isComplete) return 'Fill in the fields above first.';
    if (verdict === null) return 'Skep could not check what this does.';
    const isAllowed = verdict.state === 'SUCCEEDED';
    if (!isAllowed && !isOverridable(verdict)) return 'This is not possible now.';
    if (!isAllowed && !verdict.guards.every(({ guard }) => overridden.includes(guard)))
      return 'Confirm the warnings first.';
    return action.confirm && typed !== action.confirm ? `Type ${action.confirm} to confirm.` : null;
  };

  const better = shown && betterOf?.(shown);
  const submit = async (): Promise<void> => {
    const refusal = whyNot();
    setRefusal(refusal);
    if (refusal !== null || isBusy || isChecking) return;
    setBusy(true);
    setErrors([]);
    try {
      const override = overridden.length > 0 ? overridden : null;
      const started = await action.run({
        reason: reason.trim(),
        override,
        waitSeconds: 0,
        idempotencyKey: submission.current,
      });
      showMessage(<OperationMessage key={started.id} operation={started} />, null);
      onClose();
      onStart?.(started);
    } catch (error) {
      setErrors(errorsOf(error));
      setBusy(false);
    }
  };

  const rest = (
    <>
      {forbidden && <div className="warning">{forbidden}.</div>}
      {shown && <Cost verdict={shown} overridden={overridden} onOverride={setOverridden} />}
      {better && (
        <div className="better">
          <span>
            <b>{better.title}</b>
            <br />
            <span className="quiet">{better.text}</span>
          </span>
          <Button onClick={better.onChoose}>{better.button}</Button>
        </div>
      )}
      <Errors errors={errors} />
      <ReasonField value={reason} onChange={setReason} />
      {action.confirm && (
        <TextField label={`Type ${action.confirm} to confirm`} value={typed} onChange={setTyped} required />
      )}
    </>
  );
  return (
    <Dialog
      title={`${`${action.title} ${action.subject}`.trim()}?`}
      text={action.meaning}
      onSubmit={() => void submit()}
      onClose={onClose}
      aside={
        aside && (
          <>
            {aside}
            {rest}
          </>
        )
      }
      foot={
        <>
          <span className="start error" role="alert">
            {refusal}
          </span>
          <Button onClick={onClose}>Cancel</Button>
          <Button
            type="submit"
            look="main"
            isRisky={Boolean(action.confirm) || Boolean(verdict?.guards.length)}
            isBusy={isBusy || isChecking}
          >
            {action.title}
          </Button>
        </>
      }
    >
      {children}
      {!aside && rest}
    </Dialog>
  );
};
