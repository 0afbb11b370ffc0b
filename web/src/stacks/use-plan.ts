// Fetches a stack's plan and refreshes it after each edit.
import { useEffect, useState } from 'react';
import { PlanStackDocument } from '../../generated/documents.ts';
import { type ApiError, tryRequest } from '../live/transport.ts';
import type { StackPlan } from './plan.tsx';
import { checkAttachments, type StackSource, toStackInput } from './source.ts';

/** The delay between the last keystroke and the request to the server. */
const debounceMs = 400;

type PlanState = { plan: StackPlan | null; errors: readonly ApiError[]; isPlanning: boolean };

export const useStackPlan = (cluster: string, source: StackSource, prune: boolean): PlanState => {
  const [state, setState] = useState<PlanState>({ plan: null, errors: [], isPlanning: false });
  const isComplete = source.name.trim() !== '' && source.text.trim() !== '';
  // The key uses an attachment's id instead of its content, which can be megabytes and never changes.
  const attachments = source.attachments.map(({ id, path }) => ({ id, path, content: id }));
  const key = JSON.stringify([toStackInput(cluster, { ...source, attachments }), prune]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key covers everything that is sent
  useEffect(() => {
    if (!isComplete) return setState({ plan: null, errors: [], isPlanning: false });
    const message = checkAttachments(source.attachments);
    if (message !== null)
      return setState({
        plan: null,
        errors: [{ code: 'BAD_USER_INPUT', message, hint: null }],
        isPlanning: false,
      });
    let isStale = false;
    setState((previous) => ({ ...previous, isPlanning: true }));
    const timer = setTimeout(async () => {
      const { data, errors } = await tryRequest(PlanStackDocument, {
        input: { ...toStackInput(cluster, source), prune },
      });
      if (!isStale) setState({ plan: data?.planStack ?? null, errors, isPlanning: false });
    }, debounceMs);
    return () => {
      isStale = true;
      clearTimeout(timer);
    };
  }, [key, isComplete]);
  return state;
};
