// The GraphQL schema for resource usage and pruning.
import './schema/disk.ts';
import './schema/usage.ts';
