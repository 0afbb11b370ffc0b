// The GraphQL schema for the steps of an operation.
import './schema/parents.ts';
