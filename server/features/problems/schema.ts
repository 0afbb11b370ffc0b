// The GraphQL schema for problems: the list and its subscription.
import './schema/problem.ts';
import './schema/queries.ts';
import './schema/events.ts';
