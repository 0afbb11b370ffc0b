// The GraphQL schema for volumes.
import './schema/backlinks.ts';
import './schema/volumes.ts';
