// The GraphQL schema for rolling maintenance: its mutations and its progress.
import './schema/enums.ts';
import './schema/state.ts';
import './schema/queries.ts';
import './schema/mutations.ts';
