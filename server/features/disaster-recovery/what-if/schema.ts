// The GraphQL schema for what-if questions.
import './schema/queries.ts';
