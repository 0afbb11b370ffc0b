// GraphQL schema of nodes: the type, queries, subscription, and the mutations of roles, availability and
// labels.
import './schema/enums.ts';
import './schema/task.ts';
import './schema/node.ts';
import './schema/filter.ts';
import './schema/queries.ts';
import './schema/backlinks.ts';
import './schema/events.ts';
import './schema/changes.ts';
import './schema/requests.ts';
import './schema/find-machines.ts';
import './schema/health.ts';
import './schema/history.ts';
import './schema/inputs.ts';
import './schema/mutations.ts';
