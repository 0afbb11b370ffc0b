// The GraphQL schema for the backups of the server.
import './schema/status.ts';
