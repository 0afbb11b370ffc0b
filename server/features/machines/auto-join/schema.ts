// Install commands that join, in GraphQL.
import './schema/enrolment-join.ts';
import './schema/host-join.ts';
import './schema/mutations.ts';
