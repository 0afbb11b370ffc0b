// Detects notification channels and webhooks that cannot deliver. The other channels report it.
import { mutationStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { DetectedProblem } from './problem.ts';

/** The fields of a webhook or channel that are needed here. Their slice comes after this one. */
export type DeliveryTarget = {
  id: string;
  name: string;
  host: string;
  url: string | null;
  failingSince: Date | null;
  disabled: { at: Date; reason: string } | null;
  channel?: object;
};

/** Each spans several retries, so that a restart of the receiver is no problem. */
const graceMsByKind = { channel: 600_000, webhook: 3_600_000 } as const;

export const getDeliverySubjectId = (webhookId: string): string => `delivery-${webhookId}`;

const diagnose = (target: DeliveryTarget) => {
  const { host, url, failingSince, disabled, channel } = target;
  if (url === null)
    return {
      since: null,
      cause: 'its address was encrypted with another server key',
      next: viewStep('Save its address again', skep.updateReceiver(target, { 'url-file': 'FILE' })),
      graceMs: 0,
    };
  if (disabled)
    return {
      since: disabled.at,
      cause: `Skep disabled it, because ${host} ${disabled.reason === 'GONE' ? 'answered that it is gone' : 'accepted nothing for too long'}`,
      next:
        channel && disabled.reason === 'GONE'
          ? viewStep(
              'Create a new webhook at the receiver, and save its URL',
              skep.updateReceiver(target, { 'url-file': 'FILE', enable: true }),
            )
          : mutationStep(
              'Repair the receiver, then enable it',
              skep.updateReceiver(target, { enable: true }),
            ),
      graceMs: 0,
    };
  return (
    failingSince && {
      since: failingSince,
      cause: `${host} did not accept its last message`,
      next: viewStep(
        'Send a test message, which shows the reason or ends this problem',
        skep.testReceiver(target),
      ),
      graceMs: graceMsByKind[channel ? 'channel' : 'webhook'],
    }
  );
};

export const detectFailingDeliveries = (targets: readonly DeliveryTarget[]): DetectedProblem[] =>
  targets.flatMap((target): DetectedProblem[] => {
    const { id, name, channel, disabled } = target;
    const diagnosis = disabled?.reason === 'BY_OPERATOR' ? null : diagnose(target);
    if (!diagnosis) return [];
    return [
      {
        kind: 'DELIVERY_FAILING',
        severity: 'WARNING',
        clusterId: null,
        subject: { kind: 'SERVER', id: getDeliverySubjectId(id), name },
        what: `the ${channel ? 'notification channel' : 'webhook'} ${name} cannot deliver`,
        ...diagnosis,
      },
    ];
  });
