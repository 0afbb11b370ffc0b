// Adds `Host.autoJoin`: how far the host's install command has come with its join.
import { builder } from '../../../../graphql/builder.ts';
import { toJoinStatus } from '../../../../hosts/auto-join.ts';
import type { AutoJoin } from '../../../../hosts/host.ts';
import { HostRef } from '../../../../hosts/schema/host.ts';

const AutoJoinStateEnum = builder.enumType('AutoJoinState', {
  description: 'The state of the join that an install command makes.',
  values: {
    WAITING: { description: 'The join is running, or Skep will try it again.' },
    HELD: { description: 'The node has joined, but stays drained. A problem says what to do.' },
    JOINED: { description: 'The node became Ready with its labels.' },
    SKIPPED: { description: 'The install command changed only the agent.' },
    FAILED: { description: 'Skep has stopped trying.' },
  } as const,
});

const AutoJoinRef = builder.objectRef<AutoJoin & { isFailing: boolean }>('AutoJoin').implement({
  description: 'The join that an install command makes for one of its hosts.',
  fields: (t) => ({
    state: t.expose('state', { type: AutoJoinStateEnum }),
    isFailing: t.exposeBoolean('isFailing', {
      description: 'Whether it is still waiting, but has failed several times.',
    }),
    cause: t.string({
      nullable: true,
      description: 'Why it has this state.',
      resolve: ({ cause }) => cause?.message,
    }),
  }),
});

builder.objectField(HostRef, 'autoJoin', (t) =>
  t.field({
    type: AutoJoinRef,
    nullable: true,
    description: 'Null if its install command does not join hosts. A change of it sends no event.',
    resolve: (host) =>
      host.autoJoin && {
        ...host.autoJoin,
        isFailing: host.autoJoin.state === 'WAITING' && toJoinStatus(host)?.state === 'failed',
      },
  }),
);
