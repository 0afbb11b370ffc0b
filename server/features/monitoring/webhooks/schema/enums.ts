// GraphQL enums for webhooks.
import { builder, toEnumValues } from '../../../../graphql/builder.ts';
import { type AlarmKind, alarmKinds, alarms } from '../alarms.ts';
import { type ChangeKind, changeKinds, changeMessages } from '../change-kinds.ts';
import type { DeliveryState } from '../delivery.ts';
import { postErrors } from '../post.ts';
import type { DisabledReason } from '../webhook.ts';

const formatMessageTypes = (kind: AlarmKind): string =>
  [alarms[kind].begins, alarms[kind].ends].flatMap((type) => (type === null ? [] : `\`${type}\``)).join(', ');

export const AlarmKindEnum = builder.enumType('AlarmKind', {
  description: 'What a webhook can report, with the types of its messages.',
  values: Object.fromEntries(
    alarmKinds.map((kind) => [kind, { description: `${alarms[kind].means} ${formatMessageTypes(kind)}.` }]),
  ) as Record<AlarmKind, { description: string }>,
});

export const WebhookChangeKindEnum = builder.enumType('WebhookChangeKind', {
  description: 'A change that a webhook can report, with the type of its message.',
  values: Object.fromEntries(
    changeKinds.map((kind) => [
      kind,
      { description: `${changeMessages[kind].means} \`${changeMessages[kind].type}\`.` },
    ]),
  ) as Record<ChangeKind, { description: string }>,
});

export const WebhookDisabledReasonEnum = builder.enumType('WebhookDisabledReason', {
  description: 'Why a webhook is disabled.',
  values: {
    BY_OPERATOR: { description: 'Disabled with updateWebhook.' },
    GONE: { description: 'The receiver answered 410 Gone, or Discord answered 404 for a deleted webhook.' },
    FAILING: { description: 'Every delivery failed for SKEP_WEBHOOK_DISABLE_HOURS hours.' },
  } satisfies Record<DisabledReason, { description: string }>,
});

export const WebhookDeliveryStateEnum = builder.enumType('WebhookDeliveryState', {
  description: 'Whether a message has reached its receiver.',
  values: {
    PENDING: { description: 'Waiting to be sent or retried.' },
    SUCCEEDED: { description: 'The receiver answered 2xx.' },
    FAILED: { description: 'No more automatic retries. Use `redeliver` to send it again.' },
  } satisfies Record<DeliveryState, { description: string }>,
});

export const WebhookDeliveryErrorEnum = builder.enumType('WebhookDeliveryError', {
  description: 'Why there was no answer.',
  values: toEnumValues(postErrors),
});
