// The GraphQL schema for notification channels.
import './schema/channel.ts';
import './schema/mutations.ts';
