// Declared separately, because the types of a webhook and its deliveries reference each other.
import { builder } from '../../../../graphql/builder.ts';
import type { Webhook } from '../webhook.ts';

export const WebhookRef = builder.objectRef<Webhook>('Webhook');
