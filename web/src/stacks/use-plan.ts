// Fetches a stack's plan and refreshes it after each edit.
import { useEffect, useRef, useState } from 'react';
import { PlanStackDocument, type PlanStackInput } from '../../generated/documents.ts';
import { type ApiError, tryRequest } from '../live/transport.ts';
import type { StackPlan } from './plan.tsx';
import { type FileReference, findReferences, matchAttachments } from './references.ts';
import { checkAttachments, type StackSource } from './source.ts';

/** The delay between the last keystroke and the request to the server. */
const debounceMs = 400;

export type PlanOptions = Omit<PlanStackInput, 'stack' | 'files' | 'attachments' | 'variables' | 'folder'>;

type PlanResult = {
  source: StackSource | null;
  key: string;
  plan: StackPlan | null;
  errors: readonly ApiError[];
  /** What was planned. A deployment sends exactly this. */
  input: PlanStackInput | null;
};

/** A file that nothing refers to is not sent, because the server would store it. */
const toInput = (source: StackSource, references: readonly FileReference[]) => ({
  stack: source.name.trim(),
  files: [...source.files],
  folder: source.folder,
  variables: Object.entries(source.variables).map(([name, value]) => ({ name, value })),
  attachments: [...matchAttachments(references, source.attachments)].map(([path, { content }]) => ({
    path,
    content,
    encoding: 'BASE64' as const,
  })),
});

/**
 * @param source must keep its identity until it changes.
 * @param revision plans again when it changes.
 * @param pause plans nothing while true.
 */
export const useStackPlan = (source: StackSource, options: PlanOptions, revision: string, pause: boolean) => {
  const [result, setResult] = useState<PlanResult>({
    source: null,
    key: '',
    plan: null,
    errors: [],
    input: null,
  });
  // While the files are invalid, the last known references stay.
  const [references, setReferences] = useState<readonly FileReference[]>([]);
  const lastReferences = useRef(references);
  const key = JSON.stringify([options, revision, pause]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key covers the options
  useEffect(() => {
    let isStale = false;
    const timer = setTimeout(async () => {
      lastReferences.current = findReferences(source) ?? lastReferences.current;
      setReferences(lastReferences.current);
      const empty = { source, key, plan: null, errors: [], input: null };
      if (pause || source.name.trim() === '' || source.files.every(({ content }) => content.trim() === ''))
        return setResult(empty);
      const message = checkAttachments(source.attachments);
      if (message !== null)
        return setResult({ ...empty, errors: [{ code: 'BAD_USER_INPUT', message, hint: null }] });
      const input = { ...options, ...toInput(source, lastReferences.current) };
      const { data, errors } = await tryRequest(PlanStackDocument, { input });
      if (!isStale) setResult({ source, key, plan: data?.planStack ?? null, errors, input });
    }, debounceMs);
    return () => {
      isStale = true;
      clearTimeout(timer);
    };
  }, [source, key]);
  const { plan, errors, input } = result;
  return { plan, errors, input, references, isPlanning: result.source !== source || result.key !== key };
};
