// The GraphQL schema for operations: types, queries, subscriptions and mutation helpers.
import './schema/enums.ts';
import './schema/impact.ts';
import './schema/operation.ts';
import './schema/summary.ts';
import './schema/visible-operations.ts';
import './schema/backlinks.ts';
import './schema/filter.ts';
import './schema/queries.ts';
import './schema/events.ts';
import './schema/require-success.ts';
import './schema/operation-mutation.ts';
import './schema/input-fields.ts';
import './schema/mutations.ts';
