// Adapts the advice in the data warnings of single services to a deployment. All functions are pure.

import type { Warning } from '../../../../operations/operation.ts';
import type { NextStep } from '../../../../platform/next-step.ts';
import { concurrentWritersLabel, disposableLabel } from '../../../../swarm/nodes/impact/local-data.ts';
import {
  stopFirstInFile,
  suggestLabelInSpec,
  suggestMarking,
  suggestPinning,
} from '../../../../swarm/nodes/impact/remedies.ts';

/** Returns the service that the step pins to the hosts which Skep chooses. */
const getPinnedService = ({ mutation }: NextStep): string | null =>
  mutation?.name === 'pinService' && !mutation.input.hosts ? String(mutation.input.service) : null;

const changesUpdateOrder = ({ calls }: NextStep): boolean =>
  calls?.[0]?.fields?.includes('updateConfig') ?? false;

/**
 * Gives all services the same steps, so that a refusal lists each step once. A deployment would also revert what
 * `skep service update` changes, so the steps name the stack file or a mark instead.
 */
export const withStackAdvice = (stack: string, warnings: readonly Warning[]): Warning[] => {
  const pinned = [
    ...new Set(
      warnings.flatMap(({ nextSteps = [] }) => nextSteps.flatMap((step) => getPinnedService(step) ?? [])),
    ),
  ].sort();
  const adapt = ({ code }: Warning, step: NextStep): NextStep[] => {
    if (pinned.length > 1 && getPinnedService(step)) return [suggestPinning(pinned)];
    if (changesUpdateOrder(step)) return [stopFirstInFile];
    const [key, ...value] = step.calls?.[0]?.label?.split('=') ?? [];
    if (key !== disposableLabel && key !== concurrentWritersLabel) return [step];
    const labelStep = suggestLabelInSpec(key, value.join('='));
    return code === 'LOCAL_DATA' ? [labelStep, suggestMarking(stack)] : [labelStep];
  };
  return warnings.map((warning) => {
    const { subjects, nextSteps } = warning;
    if (!nextSteps) return warning;
    return {
      ...warning,
      ...(subjects && {
        subjects: subjects.map(({ nextStep, ...subject }) => {
          const [step] = nextStep ? adapt(warning, nextStep) : [];
          return step ? { ...subject, nextStep: step } : subject;
        }),
      }),
      nextSteps: nextSteps.flatMap((step) => adapt(warning, step)),
    };
  });
};
