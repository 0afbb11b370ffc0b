// The queries for hosts and enrolments.
import { builder, pageArgs, withPermission } from '../../graphql/builder.ts';
import { paginateSorted } from '../../graphql/pagination.ts';
import { byName } from '../../platform/order.ts';
import { isHostInScope } from '../actions.ts';
import { toHostScalars } from '../host.ts';
import { EnrolmentRef } from './enrolment.ts';
import { HostFilter, matchesHostFilter } from './filter.ts';
import { HostConnection, HostRef } from './host.ts';
import { RejectedAgentRef } from './rejected-agent.ts';

builder.queryFields((t) => ({
  hosts: t.field({
    type: HostConnection,
    ...withPermission('host:read', 'Hosts, sorted by name. `first`: 0 to 1,000.'),
    args: {
      filter: t.arg({ type: HostFilter }),
      ...pageArgs(t.arg),
    },
    resolve: (_, { filter, ...page }, { hosts, events, scopeOf, requester }) => {
      const scope = scopeOf(requester);
      const found = hosts
        .sorted()
        .filter(
          (host) => isHostInScope(host, scope) && (!filter || matchesHostFilter(filter, toHostScalars(host))),
        );
      return { ...paginateSorted(found, byName, page), eventCursor: events.head() };
    },
  }),
  host: t.field({
    type: HostRef,
    nullable: true,
    ...withPermission('host:read', 'One host. Null if it does not exist or you may not see it.'),
    args: { id: t.arg.id({ required: true }) },
    resolve: (_, { id }, { hosts, scopeOf, requester }) => {
      const host = hosts.find(id);
      return host && isHostInScope(host, scopeOf(requester)) ? host : null;
    },
  }),
  rejectedAgents: t.field({
    type: [RejectedAgentRef],
    ...withPermission(
      'host:read',
      'Agents that were rejected in the last 24 hours, newest first, at most 100. The old machine of a replaced host is listed only while its agent runs. A restart of the server clears the list. Empty for a key limited to clusters.',
    ),
    resolve: (_, __, { rejectedAgents, scopeOf, requester }) =>
      scopeOf(requester) === null ? rejectedAgents.list() : [],
  }),
  enrolments: t.field({
    type: [EnrolmentRef],
    ...withPermission(
      'host:enrol',
      'Enrolments, newest first, at most 1,000. Empty for a key limited to clusters.',
    ),
    args: {
      onlyOpen: t.arg.boolean({
        description: 'Only those that can still add hosts, or are SUSPENDED. Default false.',
      }),
    },
    resolve: (_, { onlyOpen }, { enrolments, scopeOf, requester }) =>
      scopeOf(requester) === null ? enrolments.list({ onlyOpen: onlyOpen ?? false }) : [],
  }),
}));
