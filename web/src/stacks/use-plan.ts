// The plan of a stack, which follows each edit.
import { useEffect, useState } from 'react';
import { PlanStackDocument } from '../../generated/documents.ts';
import { type ApiError, tryRequest } from '../live/transport.ts';
import type { StackPlan } from './plan.tsx';
import { checkAttachments, type StackSource, toStackInput } from './source.ts';

/** Milliseconds after the last letter until the server is asked. */
const restMs = 400;

type Planned = { plan: StackPlan | null; errors: readonly ApiError[]; isPlanning: boolean };

export const usePlan = (cluster: string, source: StackSource, prune: boolean): Planned => {
  const [planned, setPlanned] = useState<Planned>({ plan: null, errors: [], isPlanning: false });
  const isComplete = source.name.trim() !== '' && source.text.trim() !== '';
  // The id of an attachment stands for its content, which can have megabytes and never changes.
  const attachments = source.attachments.map(({ id, path }) => ({ id, path, content: id }));
  const key = JSON.stringify([toStackInput(cluster, { ...source, attachments }), prune]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key has all that is sent
  useEffect(() => {
    if (!isComplete) return setPlanned({ plan: null, errors: [], isPlanning: false });
    const message = checkAttachments(source.attachments);
    if (message !== null)
      return setPlanned({
        plan: null,
        errors: [{ code: 'BAD_USER_INPUT', message, hint: null }],
        isPlanning: false,
      });
    let isOld = false;
    setPlanned((before) => ({ ...before, isPlanning: true }));
    const timer = setTimeout(async () => {
      const { data, errors } = await tryRequest(PlanStackDocument, {
        input: { ...toStackInput(cluster, source), prune },
      });
      if (!isOld) setPlanned({ plan: data?.planStack ?? null, errors, isPlanning: false });
    }, restMs);
    return () => {
      isOld = true;
      clearTimeout(timer);
    };
  }, [key, isComplete]);
  return planned;
};
