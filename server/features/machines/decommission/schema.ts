// The GraphQL schema for a decommission that takes the data along.
import './schema/moves.ts';
