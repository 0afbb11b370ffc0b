// The GraphQL schema of drains.
import './schema/mutations.ts';
