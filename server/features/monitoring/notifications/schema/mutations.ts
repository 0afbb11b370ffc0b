// GraphQL mutations for notification channels.
import {
  type InputFields,
  operationMutation,
  type PayloadFields,
  payloadMutation,
} from '../../../../operations/schema/operation-mutation.ts';
import { SeverityEnum } from '../../problems/schema/problem.ts';
import type { CreatedChannel } from '../actions.ts';
import {
  createNotificationChannelMutation,
  deleteNotificationChannelMutation,
  testNotificationChannelMutation,
  updateNotificationChannelMutation,
} from '../actions.ts';
import { ChannelRef, ChannelTypeEnum, listVisibleChannels } from './channel.ts';

const defineSharedFields = (t: InputFields) => ({
  minSeverity: t.field({
    type: SeverityEnum,
    description: 'ERROR, or WARNING, which a new channel has by default.',
  }),
  clusters: t.idList({ description: 'Only problems of these clusters.' }),
  stacks: t.stringList({
    description:
      'Only the problems that a grant for these stacks shows, with the same texts: those of their services and repositories, and outages of the whole cluster.',
  }),
  from: t.string({ description: 'The sender’s address. Required for EMAIL.' }),
  to: t.stringList({ description: 'Up to 50 addresses. Required for EMAIL.' }),
  username: t.string({ description: 'With `password`, the login for EMAIL, NTFY or JSON.' }),
  password: t.string(),
  token: t.string({ description: 'A bearer token for NTFY or JSON.' }),
});

payloadMutation(createNotificationChannelMutation, {
  description:
    'Creates a notification channel. It also gets the problems that exist now. Codes: NAME_TAKEN, TOO_MANY, NOT_FOUND (a cluster), FORBIDDEN as for createWebhook.',
  fields: (t) => ({
    name: t.string({ required: true, description: 'Unique. 1 to 100 characters.' }),
    type: t.field({
      type: ChannelTypeEnum,
      description: 'Required unless the URL is that of Slack, Discord, ntfy.sh or an SMTP server.',
    }),
    url: t.string({
      required: true,
      description:
        'As in createWebhook. For NTFY it ends with the topic. For EMAIL: `smtp://HOST:587` (STARTTLS) or `smtps://HOST:465`.',
    }),
    ...defineSharedFields(t),
  }),
  payload: (t: PayloadFields<CreatedChannel>) => ({
    channel: t.field({
      type: ChannelRef,
      nullable: true,
      description: 'Null if the operation has not succeeded yet, or on a retry.',
      resolve: ({ secret }, _, context) => listVisibleChannels(context).find(({ id }) => id === secret?.id),
    }),
    secret: t.string({
      nullable: true,
      description:
        'Verifies the messages of a JSON channel. Shown only once; rotateWebhookSecret replaces it.',
      resolve: ({ secret }) => secret?.secret,
    }),
  }),
});

operationMutation(updateNotificationChannelMutation, {
  description:
    'Changes a notification channel. Fields you leave out stay; an empty credential is removed. A URL of another server requires the password or token again. Codes: NAME_TAKEN, NOT_FOUND, FORBIDDEN as for createWebhook.',
  fields: (t) => ({
    id: t.id({ required: true }),
    name: t.string(),
    url: t.string({ description: 'As in createNotificationChannel.' }),
    ...defineSharedFields(t),
    allClusters: t.boolean({ description: 'Remove the filter by cluster. Default false.' }),
    allStacks: t.boolean({ description: 'Remove the filter by stack. Default false.' }),
    enabled: t.boolean({ description: 'Disabling ends its waiting deliveries as FAILED.' }),
  }),
});

operationMutation(testNotificationChannelMutation, {
  description:
    'Sends one test message, without retries. Codes: DELIVERY_FAILED (the receiver did not accept it), NOT_FOUND.',
  fields: (t) => ({ id: t.id({ required: true }) }),
});

operationMutation(deleteNotificationChannelMutation, {
  description: 'Deletes a notification channel and its deliveries, including waiting ones. NOT_FOUND.',
  fields: (t) => ({ id: t.id({ required: true }) }),
});
