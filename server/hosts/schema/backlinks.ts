// Adds the field that links an operation's target to its host.
import { builder, withPermission } from '../../graphql/builder.ts';
import { OperationTargetRef } from '../../operations/schema/operation.ts';
import { isHostInScope } from '../actions.ts';
import { HostRef } from './host.ts';

builder.objectField(OperationTargetRef, 'host', (t) =>
  t.field({
    type: HostRef,
    nullable: true,
    ...withPermission(
      'host:read',
      'The target’s host. Null if the target is not a host or the host was forgotten.',
    ),
    resolve: ({ kind, id }, _, { hosts, scopeOf, requester }) => {
      const host = kind === 'HOST' && id !== null ? hosts.find(id) : null;
      return host && isHostInScope(host, scopeOf(requester)) ? host : null;
    },
  }),
);
