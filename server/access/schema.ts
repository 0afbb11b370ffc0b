// The GraphQL schema for the viewer, API keys and sessions.
import './schema/enums.ts';
import './schema/grant.ts';
import './schema/created-by.ts';
import './schema/api-key.ts';
import './schema/queries.ts';
import './schema/mutations.ts';
import './schema/session.ts';
import './schema/account.ts';
