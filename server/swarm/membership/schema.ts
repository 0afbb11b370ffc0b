// GraphQL schema for joining, leaving and removing nodes.
import './schema/enums.ts';
import './schema/cleanup.ts';
import './schema/backlinks.ts';
import './schema/host-memberships.ts';
import './schema/mutations.ts';
