// The GraphQL schema for fleet documents and their plans.
import './schema/declaration.ts';
import './schema/enums.ts';
import './schema/events.ts';
import './schema/fleet-plan.ts';
import './schema/mutations.ts';
import './schema/queries.ts';
