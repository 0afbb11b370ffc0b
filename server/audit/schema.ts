// The GraphQL schema for the audit log: records, pagination, verification and the subscription.
import './schema/enums.ts';
import './schema/actions.ts';
import './schema/visible-records.ts';
import './schema/record.ts';
import './schema/summary.ts';
import './schema/head.ts';
import './schema/verification.ts';
import './schema/filter.ts';
import './schema/queries.ts';
import './schema/events.ts';
