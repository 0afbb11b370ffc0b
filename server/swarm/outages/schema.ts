// GraphQL schema of outages and of gaps in what Skep could see.
import './schema/periods.ts';
import './schema/outages.ts';
import './schema/gaps.ts';
import './schema/outage-events.ts';
