// The GraphQL schema for undo.
import './schema/undo.ts';
