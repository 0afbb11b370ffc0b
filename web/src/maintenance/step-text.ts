// Words the steps of a maintenance for the console, whose buttons replace the commands in a step's detail.
import { capitalizeUnlessName } from '../../../shared/wording.ts';
import type { AwaitedAction } from '../../generated/documents.ts';

type Step = { detail: string | null; summary: string | null; awaitedAction: AwaitedAction | null };

/** Each text continues the step's summary. A command stays in the text if no button does its job. */
const adviceByAction: Readonly<Partial<Record<AwaitedAction, string>>> = {
  PROCEED: '. Update or restart it, then choose Continue',
  SKIP_REBOOT: '. If it needs none, choose Continue',
  SKIP_RESTART: ', or when you choose Continue',
  SKIP_COMMAND: ', or choose Continue to skip it',
  RELEASE_HOST: '. If it is the right machine, release it on its page',
  UNLOCK_HOST: '. Unlock it on its page',
};

export const describeStepStatus = ({ detail, summary, awaitedAction }: Step): string | null => {
  const advice = awaitedAction ? adviceByAction[awaitedAction] : '';
  return summary && advice !== undefined ? `${summary}${advice}` : detail;
};

export const toStepSentence = (step: Step, hostname: string): string | null => {
  const text = describeStepStatus(step);
  return text ? `${capitalizeUnlessName(text, [hostname])}.` : null;
};
