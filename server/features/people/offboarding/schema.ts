// The GraphQL schema for what a user or key leaves behind.
import './schema/remaining-access.ts';
