// The GraphQL schema for stacks.
import './schema/approvals.ts';
import './schema/export.ts';
import './schema/inputs.ts';
import './schema/mutations.ts';
import './schema/queries.ts';
import './schema/requirements.ts';
import './schema/stack-plan.ts';
import './schema/stack.ts';
import './schema/writable-stack.ts';
