// The GraphQL schema for volumes.
import './schema/backlinks.ts';
import './schema/mutations.ts';
import './schema/volumes.ts';
