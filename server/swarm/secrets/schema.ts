// The GraphQL types, queries and mutations for swarm secrets and configs.
import './schema/enums.ts';
import './schema/secret-or-config.ts';
import './schema/queries.ts';
import './schema/config-content.ts';
import './schema/mutations.ts';
