// The GraphQL schema for webhooks: their alarms, deliveries and mutations.
import './schema/enums.ts';
import './schema/webhook-ref.ts';
import './schema/webhook.ts';
import './schema/delivery.ts';
import './schema/queries.ts';
import './schema/mutations.ts';
