// Shows exactly what an approval would allow, and approves what is selected.
import '../style/form.css';
import { useState } from 'react';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Checkbox, TextField } from '../ui/field.tsx';
import { capitalize } from '../ui/format.ts';
import { labelMessage } from '../ui/label-message.ts';
import { createApproveAction, type Selection } from './approve-action.ts';
import { canApprove, isOpen, type Requirement } from './requirements.ts';

/** `grantees` holds the names as typed. */
type Row = { requirement: Requirement; isSelected: boolean; grantees: string };

const toRow = (requirement: Requirement): Row => ({
  requirement,
  isSelected: canApprove(requirement) && requirement.rootReason === null,
  grantees: '',
});

/** Only commas separate, because the name of a key can contain spaces. */
const toSelection = ({ requirement, grantees }: Row): Selection => ({
  requirement,
  grantees: requirement.rootReason === null ? null : grantees.split(',').flatMap((name) => name.trim() || []),
});

const findSelectionError = (selections: readonly Selection[]): string | undefined => {
  if (selections.length === 0) return 'Select what to approve.';
  const unnamed = selections.find(({ grantees }) => grantees?.length === 0);
  return unnamed && `Enter who may use the ${unnamed.requirement.description}.`;
};

const RequirementFields = ({ row, onChange }: { row: Row; onChange: (row: Row) => void }) => {
  const { description, services, ownerStack, rootReason, obstacle, approvals } = row.requirement;
  if (obstacle !== null) return <p className="note">{labelMessage('Note', obstacle)}.</p>;
  const currentUsers = approvals.flatMap(({ grantees }) => grantees ?? []).map(({ name }) => name);
  return (
    <>
      <Checkbox
        label={capitalize(description)}
        text={
          <>
            Used by {services.join(', ')}.{ownerStack && ` Belongs to the stack ${ownerStack}.`}
            {rootReason && <b className="bad"> Amounts to root on the hosts: {rootReason}.</b>}
            {currentUsers.length > 0 && ` Already approved for ${currentUsers.join(', ')}.`}
          </>
        }
        isOn={row.isSelected}
        onChange={(isSelected) => onChange({ ...row, isSelected })}
      />
      {rootReason && row.isSelected && (
        <TextField
          label={`Who may use the ${description}`}
          hint="Names or ids of keys and accounts, separated by commas. Each of them can become root."
          value={row.grantees}
          onChange={(grantees) => onChange({ ...row, grantees })}
          required
        />
      )}
    </>
  );
};

type ApproveProps = { cluster: string; requirements: readonly Requirement[] };

/** The list stays as it was when the dialog opened, so that nothing is approved unseen. */
export const ApproveDialog = ({ cluster, requirements, onClose }: ApproveProps & { onClose: () => void }) => {
  const [rows, setRows] = useState(() => requirements.filter(isOpen).map(toRow));
  const stacks = [...new Set(rows.map(({ requirement }) => requirement.stack))];
  const selections = rows.filter(({ isSelected }) => isSelected).map(toSelection);
  const error = findSelectionError(selections);
  const subject = `resources for ${stacks.length === 1 ? stacks[0] : 'these stacks'}`;
  const action = createApproveAction(useRequest(), cluster, subject, selections);
  return (
    <ActionDialog action={action} incompleteReason={error} onClose={onClose}>
      {stacks.map((stack) => (
        <fieldset key={stack} className="checks">
          <legend>{stack}</legend>
          {rows.map(
            (row, index) =>
              row.requirement.stack === stack && (
                <RequirementFields
                  key={row.requirement.description}
                  row={row}
                  onChange={(next) => setRows(rows.with(index, next))}
                />
              ),
          )}
        </fieldset>
      ))}
    </ActionDialog>
  );
};

export const ApproveButton = (props: ApproveProps) => {
  const openDialog = useDialog();
  const open = props.requirements.filter(isOpen);
  return (
    <Button
      disabledReason={
        open.some(canApprove) ? null : labelMessage('Note', open[0]?.obstacle ?? 'Everything is approved')
      }
      onClick={() => openDialog((close) => <ApproveDialog {...props} onClose={close} />)}
    >
      Approve…
    </Button>
  );
};
