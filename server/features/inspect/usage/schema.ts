// The GraphQL schema for resource usage and pruning.
import './schema/chart.ts';
import './schema/disk.ts';
import './schema/usage.ts';
