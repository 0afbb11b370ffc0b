// The dialog that chooses between the data that a service has left behind and the data on which it runs now.
import { type ReactNode, useState } from 'react';
import { ServiceCopiesDocument } from '../../generated/documents.ts';
import type { Action } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { ConsentTexts } from '../actions/consents.ts';
import { createMutationAction } from '../actions/mutation.ts';
import { needsConsent } from '../actions/risks.ts';
import { type ProblemSummary, useSituation } from '../frame/situation.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import type { LiveOperation } from '../live/store.ts';
import { type CopySteps, findCopySteps } from '../problems/copy-steps.ts';
import { formatNamesOrCount } from '../ui/format.ts';
import { NextStepRow } from '../ui/next-steps.tsx';
import { ErrorList } from '../ui/notice.tsx';
import { formatTimeWithDay } from '../ui/time.tsx';
import { type Copies, type CopyPlace, findReturnMutation, listCopies } from './copies.ts';
import { CopyOption } from './copy-option.tsx';

const formatHostnames = (places: readonly CopyPlace[]): string =>
  formatNamesOrCount([...new Set(places.map(({ hostname }) => hostname))], 'node');

/** The node names a copy, because the one that the service uses now can be the older one. */
const formatCopy = (copies: Copies, copy: keyof Copies): string =>
  copies[copy].length > 0 ? `copy on ${formatHostnames(copies[copy])}` : `${copy} copy`;

/** Whether the only risk is that the other copy stays behind, which is what the user has chosen. */
const leavesOnlyOtherCopy = ({ guards, warnings }: LiveOperation): boolean =>
  guards.length === 0 && warnings.filter(needsConsent).every(({ code }) => code === 'LOCAL_DATA');

const createConsentTexts = (name: string, { earlier }: Copies, stops: boolean): ConsentTexts => {
  const text = stops
    ? {
        label: `Stop ${name} until ${formatHostnames(earlier)} can run it`,
        missing: `Confirm that ${name} stops.`,
      }
    : {
        label: 'Use this copy despite the warnings',
        missing: 'Confirm that you accept the risks of this copy.',
      };
  return { LOCAL_DATA: text, SERVICE_STOPS: text };
};

type Props = { problem: ProblemSummary; steps: CopySteps; onClose: () => void };

const ChooseCopyDialog = ({ problem, steps, onClose }: Props): ReactNode => {
  const { id, name } = problem.subject;
  const cluster = problem.clusterId ?? '';
  const request = useRequest();
  // The way back changes while the dialog is open, such as when the node returns.
  const latest = useSituation().problems.find((other) => other.id === problem.id);
  const { acceptance, returnStep } = (latest && findCopySteps(latest)) ?? steps;
  // Nothing is preselected, because only the user knows which copy has the data that matters.
  const [selected, setSelected] = useState<keyof Copies | null>(null);
  const { data, errors, loading } = useLiveQuery(ServiceCopiesDocument, { cluster, id }, { topics: [] });
  if (loading) return null;
  const service = data?.service;
  const copies = service ? listCopies(service) : { earlier: [], current: [] };
  const returnMutation = service ? findReturnMutation(returnStep, service) : null;
  const isManual = selected === 'earlier' && !returnMutation;
  const mutation = (selected === 'earlier' && returnMutation) || acceptance;
  const action = createMutationAction(request, mutation, {
    title: 'Use this copy',
    meaning:
      'The copy that you do not choose stays on its node. Skep deletes nothing, and does not merge what was written to that copy.',
    ...(selected === 'current' && { confirm: name }),
  }) as Action;
  const movedAt = formatTimeWithDay(problem.since);
  const toOptionProps = (copy: keyof Copies) => ({
    cluster,
    title: `The ${formatCopy(copies, copy)}`,
    places: copies[copy],
    isSelected: selected === copy,
    onSelect: () => setSelected(copy),
  });
  return (
    <ActionDialog
      heading={`Which copy should ${name} use?`}
      action={action}
      incompleteReason={
        (selected === null && 'Choose a copy.') || (isManual && 'Follow the step above first.')
      }
      isConsentImplied={leavesOnlyOtherCopy}
      consentTexts={({ warnings }) =>
        createConsentTexts(
          name,
          copies,
          warnings.some(({ code }) => code === 'SERVICE_STOPS'),
        )
      }
      onClose={onClose}
    >
      <ErrorList errors={errors} />
      <div className="choices" role="radiogroup" aria-label="Copies">
        <CopyOption {...toOptionProps('earlier')} usage={`Used until ${movedAt}`} isFirst />
        <CopyOption {...toOptionProps('current')} usage={`Used since ${movedAt}`} />
      </div>
      {selected === 'current' && (
        <p>
          {name} stays where it is, and gives up the {formatCopy(copies, 'earlier')}.
        </p>
      )}
      {selected === 'earlier' && (isManual || returnStep.view?.kind === 'NODE_ACTIVATION') && (
        <NextStepRow step={{ ...returnStep, flags: null }} clusterId={cluster} />
      )}
    </ActionDialog>
  );
};

export default ChooseCopyDialog;
