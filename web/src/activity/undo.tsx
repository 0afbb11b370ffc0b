// The button and dialog that undo an operation. The dialog lists what is restored and what is not.

import { useState } from 'react';
import { UndoOperationDocument } from '../../generated/documents.ts';
import type { Action } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import type { PlaceFilter } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { ServerText } from '../ui/server-text.tsx';
import { Mark } from '../ui/state.tsx';

/** The kinds of targets whose changes can be undone. */
const undoableKinds: ReadonlySet<string> = new Set(['NODE', 'SERVICE', 'NETWORK', 'STACK', 'CLUSTER']);

export const canUndo = ({ targets }: { targets: readonly { kind: string }[] }): boolean =>
  targets.some(({ kind }) => undoableKinds.has(kind));

const PlanSection = ({
  title,
  lines,
  is,
}: {
  title: string;
  lines: readonly string[];
  is: 'done' | 'warn';
}) =>
  lines.length > 0 && (
    <div>
      <h3>{title}</h3>
      <div className="checks">
        {lines.map((line) => (
          <div key={line} className="check">
            <Mark is={is} />
            <span>
              <ServerText text={line} />
            </span>
          </div>
        ))}
      </div>
    </div>
  );

const UndoDialog = ({
  id,
  description,
  onClose,
}: {
  id: string;
  description: string;
  onClose: () => void;
}) => {
  const request = useRequest();
  const [plan, setPlan] = useState<{ restored: readonly string[]; notRestored: readonly string[] } | null>(
    null,
  );
  const action: Action = {
    title: 'Undo',
    subject: 'this change',
    listOtherShownCodes: () => ['NOT_RESTORED'],
    meaning: description,
    permission: 'operation:undo',
    key: id,
    run: async (args) => {
      const { undoOperation } = await request(UndoOperationDocument, { input: { id, ...args } });
      const { operation } = undoOperation;
      if (!args.dryRun) return operation;
      setPlan(undoOperation);
      // The dialog lists these under their own heading.
      return {
        ...operation,
        warnings: operation.warnings.filter(({ code }) => code !== 'NOT_RESTORED'),
      };
    },
  };
  return (
    <ActionDialog action={action} onClose={onClose}>
      {plan && (
        <>
          <PlanSection title="Comes back" lines={plan.restored} is="done" />
          <PlanSection title="Does not come back" lines={plan.notRestored} is="warn" />
        </>
      )}
    </ActionDialog>
  );
};

/** @param description a sentence that describes what is undone. */
export const UndoButton = ({
  id,
  place,
  description,
}: {
  id: string;
  place: PlaceFilter;
  description: string;
}) => {
  const openDialog = useDialog();
  const permissionError = usePermission()('operation:undo', place);
  return (
    <Button
      icon="undo"
      disabledReason={permissionError}
      onClick={() => openDialog((close) => <UndoDialog id={id} description={description} onClose={close} />)}
    >
      Undo this
    </Button>
  );
};
