// Enums of membership.
import { builder } from '../../../graphql/builder.ts';
import type { cleanupKinds } from '../cleanup.ts';

export const CleanupKindEnum = builder.enumType('CleanupKind', {
  description: 'Why a node or host needs cleaning up.',
  values: {
    NODE_SUPERSEDED: { description: 'A Down node whose host has joined again as another node.' },
    NODE_LEFT: { description: 'A Down node whose host has left the swarm.' },
    NODE_DOWN: { description: 'A node that has been Down for at least `downForSeconds`.' },
    HOST_ORPHANED: { description: 'A host that thinks it is a member, but the cluster does not list it.' },
  } satisfies Record<(typeof cleanupKinds)[number], { description: string }>,
});
