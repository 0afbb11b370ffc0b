// The settings that hint at a service's kind, for code that has a spec but no task history.
import type { ServiceSpec } from './service-spec.ts';

export const kindLabel = 'skep.kind';
/** Servers often have a shorter restart delay, as a backoff. */
export const minPeriodMs = 30_000;

/** Whether the spec alone suggests a periodic or one-time service. */
export const mayEndByItself = ({ Labels, TaskTemplate }: ServiceSpec): boolean => {
  const { Condition, Delay } = TaskTemplate?.RestartPolicy ?? {};
  const declared = Labels?.[kindLabel]?.toLowerCase();
  return declared ? declared !== 'server' : Condition === 'none' || (Delay ?? 0) / 1e6 >= minPeriodMs;
};
