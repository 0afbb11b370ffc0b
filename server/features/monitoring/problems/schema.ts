// The GraphQL schema for problems: the list, its subscription, silences and dismissals.
import './schema/visible-problems.ts';
import './schema/problem.ts';
import './schema/queries.ts';
import './schema/events.ts';
import './schema/silences.ts';
import './schema/dismiss.ts';
