// Detects notification channels and webhooks that cannot deliver. The other channels report it.
import { sh } from '../../../shared/shell-quote.ts';
import { nextStep, stepView } from '../../platform/next-step.ts';
import type { Finding } from './problem.ts';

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

const diagnose = ({ id, name, host, url, failingSince, disabled, channel }: DeliveryTarget) => {
  const group = channel ? 'notify' : 'webhook';
  const settings = stepView(channel ? 'NOTIFICATIONS' : 'WEBHOOKS');
  if (url === null)
    return {
      since: null,
      cause: 'its address was encrypted with another server key',
      next: nextStep('Save its address again', sh`skep ${group} update ${name} --url-file FILE`, settings),
      graceMs: 0,
    };
  if (disabled)
    return {
      since: disabled.at,
      cause: `Skep disabled it, because ${host} ${disabled.reason === 'GONE' ? 'answered that it is gone' : 'accepted nothing for too long'}`,
      next: nextStep('Repair the receiver, then enable it', sh`skep ${group} update ${name} --enable`, {
        name: channel ? 'updateNotificationChannel' : 'updateWebhook',
        input: { id, enabled: true },
      }),
      graceMs: 0,
    };
  return (
    failingSince && {
      since: failingSince,
      cause: `${host} did not accept its last message`,
      next: nextStep(
        'Send a test message, which shows the reason or ends this problem',
        sh`skep ${group} test ${name}`,
        settings,
      ),
      graceMs: graceMsByKind[channel ? 'channel' : 'webhook'],
    }
  );
};

export const detectFailingDeliveries = (targets: readonly DeliveryTarget[]): Finding[] =>
  targets.flatMap((target): Finding[] => {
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
