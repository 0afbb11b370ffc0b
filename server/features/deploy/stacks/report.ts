// The report of a deployment or rollback: its plan as callers see it, and the versions involved.
import type { Run } from '../../../operations/action.ts';
import type { Operation } from '../../../operations/operation.ts';
import type { StackStep, StepSummary } from './plan/step.ts';

export type StackReport = {
  /** The version that the operation deployed. Null in a dry run, and if no versions are stored. */
  version: number | null;
  /** The version to which the operation rolled back. */
  restoredVersion: number | null;
  steps: StoredStep[];
};

/** The report is written with each change of its operation, so fields with their default value are omitted. */
type StoredStep = Pick<StepSummary, 'kind' | 'name' | 'does'> & Partial<StepSummary>;

const toStoredStep = ({ kind, name, does, id, reason, image, restarts, stops }: StackStep): StoredStep => ({
  kind,
  name,
  does,
  ...(id !== null && { id }),
  ...(reason !== null && { reason }),
  ...(image !== null && does !== 'KEEP' && { image }),
  ...(restarts > 0 && { restarts, stops }),
});

const toSummary = ({ desired: _, write: __, findings: ___, ...summary }: StackStep): StepSummary => summary;

/** Only a dry run has the details. The audit log has the changes of a real run. */
export const createReport = (
  { dryRun }: Operation,
  steps: readonly StackStep[],
  restoredVersion: number | null = null,
): StackReport => ({ version: null, restoredVersion, steps: steps.map(dryRun ? toSummary : toStoredStep) });

/** Returns null for other actions, and for operations of earlier releases. */
export const getStackReport = ({ action, report }: Operation): StackReport | null =>
  action === 'deployStack' || action === 'rollbackStack' ? (report as StackReport | null) : null;

export const updateReport = (run: Run, fields: Partial<StackReport>): void => {
  const report = getStackReport(run.operation);
  if (report) run.report({ ...report, ...fields });
};
