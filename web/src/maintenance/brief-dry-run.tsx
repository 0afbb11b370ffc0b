// Shortens the dry run of a maintenance, which can touch every service: the dialog shows which services stop and the
// title of each risk, and folds the rest.
import type { Action } from '../actions/action.ts';
import { DryRunResult } from '../actions/dry-run-result.tsx';
import type { RemedyProps } from '../actions/remedy-button.tsx';
import { needsConsent } from '../actions/risks.ts';
import type { LiveOperation } from '../live/store.ts';
import { FoldedFields } from '../ui/field.tsx';
import { formatNamesOrCount, plural } from '../ui/format.ts';

const fullDryRuns = new WeakMap<LiveOperation, LiveOperation>();

const toBrief = (dryRun: LiveOperation): LiveOperation => {
  const brief = {
    ...dryRun,
    impact: null,
    // The subjects of PROTECTED_SERVICE decide the wording of its checkbox.
    guards: dryRun.guards.map((guard) => ({
      ...guard,
      subjects: guard.guard === 'PROTECTED_SERVICE' ? guard.subjects : [],
    })),
    warnings: dryRun.warnings.filter(needsConsent).map((risk) => ({ ...risk, subjects: [], nextSteps: [] })),
  };
  fullDryRuns.set(brief, dryRun);
  return brief;
};

/** A refusal that cannot be overridden stays as it is. */
export const withBriefDryRun = (action: Action): Action => ({
  ...action,
  listOtherShownCodes: (brief) => fullDryRuns.get(brief)?.warnings.map(({ code }) => code) ?? [],
  run: async (args) => {
    const operation = await action.run(args);
    const isPossible = operation.state === 'SUCCEEDED' || operation.guards.length > 0;
    return args.dryRun && isPossible ? toBrief(operation) : operation;
  },
});

const describeServices = (names: readonly string[], one: string, many: string): string | false =>
  names.length > 0 && `${formatNamesOrCount(names, 'service', 2)} ${names.length === 1 ? one : many}.`;

const summarize = ({ impact, warnings }: LiveOperation): string => {
  const unplaceable = impact?.unplaceable ?? [];
  const interrupted = impact?.servicesWithGap?.filter((name) => !unplaceable.includes(name));
  return [
    describeServices(unplaceable, 'fits nowhere else', 'fit nowhere else'),
    interrupted &&
      (describeServices(interrupted, 'is interrupted', 'are interrupted') ||
        (unplaceable.length === 0 && 'No service is interrupted.')),
    warnings.some(({ code }) => code === 'NO_FAULT_TOLERANCE') && 'No second manager may fail.',
  ]
    .filter(Boolean)
    .join(' ');
};

/** @param brief a result of an action from `withBriefDryRun`. */
export const FoldedDryRun = ({ brief, remedyProps }: { brief: LiveOperation; remedyProps: RemedyProps }) => {
  const dryRun = fullDryRuns.get(brief);
  if (!dryRun) return null;
  const summary = summarize(dryRun);
  const foldedCount = dryRun.warnings.length - brief.warnings.length;
  return (
    <div>
      {summary && <p className="impact-summary">{summary}</p>}
      <FoldedFields summary={foldedCount > 0 ? `Details: ${plural(foldedCount, 'warning')}` : 'Details'}>
        <DryRunResult dryRun={dryRun} alternative={null} remedyProps={remedyProps} listsGuards />
      </FoldedFields>
    </div>
  );
};
