// The confirmation dialog for every action. It shows a refusal, a safer alternative, the impact,
// the reason and the override, in this order. After submitting, a message shows the operation's progress.

import { Fragment, type ReactNode, useEffect, useRef, useState } from 'react';
import type { LiveOperation } from '../live/store.ts';
import { type ApiError, toApiErrors } from '../live/transport.ts';
import { anywhere } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { Dialog, useReasonDraft } from '../ui/dialog.tsx';
import { Checkbox, FoldedFields, ReasonField, TextField } from '../ui/field.tsx';
import { showMessage } from '../ui/message.tsx';
import { ErrorList } from '../ui/notice.tsx';
import { State } from '../ui/state.tsx';
import { type Action, formatQuestion, isOverridable, listShownCodes } from './action.ts';
import { type ConsentTexts, findConsent, refusedMessage } from './consents.ts';
import { DryRunResult, type SaferAlternative, SafeWays } from './dry-run-result.tsx';
import { OperationMessage } from './operation-message.tsx';
import { Refusal } from './refusal.tsx';
import { useOnOperationEnd } from './use-on-operation-end.ts';

/** The debounce delay between the last keystroke and the dry run. */
const dryRunDelayMs = 250;

/** Identifies one submission, so that it executes only once if it is resent after a connection failure. */
const createIdempotencyKey = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, '0')).join(
    '',
  );

export const ActionDialog = ({
  action,
  heading,
  children,
  aside,
  options,
  incompleteReason,
  requiresReason = false,
  consentTexts,
  isConsentImplied,
  getAlternative,
  renderNotice,
  renderObstacle,
  onStart,
  onClose,
}: {
  action: Action;
  /** By default, the action as a question. */
  heading?: string;
  /** Form fields in addition to the reason. */
  children?: ReactNode;
  /**
   * For long forms, a summary of the changes. It is shown next to the form, above the impact and the reason.
   */
  aside?: ReactNode;
  /** Fields that few users change. They are folded, and `summary` names their values. */
  options?: { summary: string; fields: ReactNode } | undefined;
  /** What is missing from the fields in `children`, as a sentence. The dry run waits until nothing is. */
  incompleteReason?: string | false | null | undefined;
  /** Whether the mutation needs a reason even without an override. */
  requiresReason?: boolean;
  /** Replaces the wording of the checkbox that accepts a risk. */
  consentTexts?: ConsentTexts | ((dryRun: LiveOperation) => ConsentTexts) | undefined;
  /** Whether a choice in `children` already accepts the warnings of the dry run, so that they need no checkbox. */
  isConsentImplied?: (dryRun: LiveOperation) => boolean;
  /** Derives a safer alternative from the dry run's result. */
  getAlternative?: (dryRun: LiveOperation) => SaferAlternative | null;
  /** Renders what the user has to know first about the dry run's result. */
  renderNotice?: (dryRun: LiveOperation) => ReactNode;
  /** Renders a refusal that the user can resolve here, in place of the result and the fields that confirm it. */
  renderObstacle?: ((dryRun: LiveOperation) => ReactNode) | undefined;
  /** Called after the operation has started and the dialog has closed. */
  onStart?: (operation: LiveOperation) => void;
  onClose: () => void;
}) => {
  const [reason, setReason] = useReasonDraft();
  const [confirmation, setConfirmation] = useState('');
  const [acceptedRisks, setAcceptedRisks] = useState<readonly string[]>([]);
  /** The dialog of a remedy. It replaces this one, which keeps its input and returns afterwards. */
  const [remedyDialog, setRemedyDialog] = useState<ReactNode>(null);
  /** The latest dry run result, with the key of the input that produced it. */
  const [lastDryRun, setLastDryRun] = useState<{ key: string; dryRun: LiveOperation } | null>(null);
  const [errors, setErrors] = useState<readonly ApiError[]>([]);
  /** A submission that was refused although its dry run passed. The user can submit again. */
  const [refusedSubmission, setRefusedSubmission] = useState<LiveOperation | null>(null);
  const [checkCount, setCheckCount] = useState(0);
  const [isBusy, setBusy] = useState(false);
  /** After an incomplete submission, the footer names what is still missing. */
  const [showsSubmitError, setShowsSubmitError] = useState(false);
  const idempotencyKey = useRef(createIdempotencyKey());
  const latestAction = useRef(action);
  latestAction.current = action;
  const permissionError = usePermission()(action.permission, ...(action.places ?? [anywhere]));
  const isComplete = !incompleteReason;

  // biome-ignore lint/correctness/useExhaustiveDependencies: the action is identified by its key
  useEffect(() => {
    setErrors([]);
    setRefusedSubmission(null);
    idempotencyKey.current = createIdempotencyKey();
    if (permissionError !== null || !isComplete) return setLastDryRun(null);
    let isStale = false;
    const timer = setTimeout(async () => {
      try {
        const { key } = latestAction.current;
        const dryRun = await latestAction.current.run({ dryRun: true });
        if (!isStale) setLastDryRun({ key, dryRun });
      } catch (error) {
        if (isStale) return;
        setLastDryRun(null);
        setErrors(toApiErrors(error));
      }
    }, dryRunDelayMs);
    return () => {
      isStale = true;
      clearTimeout(timer);
    };
  }, [action.key, isComplete, permissionError, checkCount]);

  // A stale result stays visible until the new one arrives, but does not allow submitting.
  const displayedDryRun = lastDryRun?.dryRun ?? null;
  const dryRun = lastDryRun?.key === action.key ? lastDryRun.dryRun : null;
  const isChecking = permissionError === null && isComplete && dryRun === null && errors.length === 0;
  const isImplied = (displayedDryRun && isConsentImplied?.(displayedDryRun)) ?? false;
  const consent =
    displayedDryRun && !isImplied
      ? findConsent(
          displayedDryRun,
          typeof consentTexts === 'function' ? consentTexts(displayedDryRun) : consentTexts,
        )
      : null;
  const isAccepted = consent?.risks.every((risk) => acceptedRisks.includes(risk)) ?? false;
  const overridden = isAccepted ? [...new Set(displayedDryRun?.guards.map(({ guard }) => guard))] : [];
  const isReasonRequired = requiresReason || overridden.length > 0;
  const isRefused = dryRun ? dryRun.state !== 'SUCCEEDED' && !isOverridable(dryRun) : errors.length > 0;
  const obstacleText = dryRun?.state === 'REFUSED' ? refusedMessage : 'Resolve the error first.';
  const disabledReason = permissionError ?? (isRefused ? obstacleText : null);
  const checkAgain = (): void => {
    setLastDryRun(null);
    setCheckCount((count) => count + 1);
  };
  const remedy = useOnOperationEnd(checkAgain);
  const findSubmitError = (): string | null => {
    if (disabledReason !== null) return disabledReason;
    if (incompleteReason) return incompleteReason;
    if (dryRun === null) return 'Skep could not check what this does.';
    if (consent && !isAccepted) return consent.missing;
    if (isReasonRequired && reason.trim() === '') return 'Enter a reason.';
    return action.confirm && confirmation !== action.confirm ? `Type ${action.confirm} to confirm.` : null;
  };

  const alternative = (displayedDryRun && getAlternative?.(displayedDryRun)) ?? null;
  const submit = async (): Promise<void> => {
    const submitError = findSubmitError();
    setShowsSubmitError(submitError !== null);
    if (submitError !== null || isBusy || isChecking) return;
    setBusy(true);
    setRefusedSubmission(null);
    setErrors([]);
    try {
      const override = overridden.length > 0 ? overridden : null;
      const started = await action.run({
        reason: reason.trim() || null,
        override,
        waitSeconds: 0,
        idempotencyKey: idempotencyKey.current,
      });
      // Nothing was changed, so the dialog stays open and keeps what was typed.
      if (started.state === 'REFUSED' && !action.isMultiStep) {
        idempotencyKey.current = createIdempotencyKey();
        if (started.failure && started.guards.length === 0) setRefusedSubmission(started);
        else setLastDryRun({ key: action.key, dryRun: started });
        return setBusy(false);
      }
      showMessage(
        <OperationMessage
          key={started.id}
          operation={started}
          phrases={action.phrases}
          shownCodes={listShownCodes(action, dryRun)}
        />,
        null,
      );
      onClose();
      onStart?.(started);
    } catch (error) {
      setErrors(toApiErrors(error));
      setBusy(false);
    }
  };

  if (remedyDialog) return <Fragment key="remedy">{remedyDialog}</Fragment>;
  const obstacle = displayedDryRun && renderObstacle?.(displayedDryRun);
  const refused = refusedSubmission ?? displayedDryRun;
  const lead = !obstacle && (
    <>
      {refused && <Refusal operation={refused} />}
      {displayedDryRun && <SafeWays dryRun={displayedDryRun} alternative={alternative} />}
    </>
  );
  const needsOverride = displayedDryRun !== null && isOverridable(displayedDryRun) && !isAccepted;
  const confirmationFields = (
    <>
      {permissionError && <div className="warning">{permissionError}.</div>}
      {displayedDryRun && renderNotice?.(displayedDryRun)}
      {displayedDryRun &&
        (obstacle ?? (
          <DryRunResult
            dryRun={displayedDryRun}
            alternative={alternative}
            remedyProps={{
              openDialog: (render) => setRemedyDialog(render(() => setRemedyDialog(null))),
              onStart: remedy.watch,
            }}
          />
        ))}
      {remedy.isRunning && (
        <p role="status">
          <State is="busy">Applying the change. Skep then checks again.</State>
        </p>
      )}
      <ErrorList errors={errors} />
      {options && <FoldedFields summary={options.summary}>{options.fields}</FoldedFields>}
      {!obstacle && <ReasonField value={reason} onChange={setReason} isRequired={isReasonRequired} />}
      {!obstacle && action.confirm && (
        <TextField
          label={`Type ${action.confirm} to confirm`}
          value={confirmation}
          onChange={setConfirmation}
          required
        />
      )}
      {consent && (
        <div className="consent">
          <Checkbox
            label={consent.label}
            text={consent.text}
            isOn={isAccepted}
            onChange={(isOn) => setAcceptedRisks(isOn ? consent.risks : [])}
          />
        </div>
      )}
    </>
  );
  return (
    <Dialog
      title={heading ?? formatQuestion(action, displayedDryRun)}
      text={action.meaning}
      onSubmit={() => void submit()}
      onClose={onClose}
      aside={
        aside && (
          <>
            {aside}
            {confirmationFields}
          </>
        )
      }
      footer={
        <>
          <span className="start error" role="alert">
            {(showsSubmitError || isRefused) && !isChecking && findSubmitError()}
          </span>
          <Button onClick={onClose}>Cancel</Button>
          {isRefused && <Button onClick={checkAgain}>Check again</Button>}
          <Button
            type="submit"
            variant={alternative?.isPreferred || needsOverride ? undefined : 'main'}
            isRisky={(action.isRisky ?? Boolean(action.confirm)) || consent !== null}
            isBusy={isBusy || isChecking}
            disabledReason={disabledReason}
          >
            {action.title}
          </Button>
        </>
      }
    >
      {lead}
      {children}
      {!aside && confirmationFields}
    </Dialog>
  );
};
