// The GraphQL schema for the adoption report.
import './schema/queries.ts';
