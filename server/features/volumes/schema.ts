// The GraphQL schema for volumes.
import './schema/volumes.ts';
