// The GraphQL schema for the recovery of a cluster without managers.
import './schema/recovery-plan.ts';
