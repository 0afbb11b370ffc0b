// The GraphQL schema for the recovery of a cluster without managers.
import './schema/after-rebuild.ts';
import './schema/recovery-plan.ts';
