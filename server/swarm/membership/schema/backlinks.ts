// The Cluster.cleanup field, which lists leftover nodes and hosts.

import { builder } from '../../../graphql/builder.ts';
import { invalidInput } from '../../../platform/failure.ts';
import { ClusterRef } from '../../clusters/schema/cluster.ts';
import { getCleanupAdvice } from '../cleanup.ts';
import { CleanupAdviceRef } from './cleanup.ts';

builder.objectField(ClusterRef, 'cleanup', (t) =>
  t.field({
    type: [CleanupAdviceRef],
    description:
      'Leftover nodes and hosts: nodes that were replaced or left, nodes that have been Down for long, and hosts that the cluster does not list. Based on the last read. While the cluster cannot be read, `mutation` is null.',
    args: {
      downForSeconds: t.arg.int({
        defaultValue: 3_600,
        description: 'How long a node must be Down to be listed if its host cannot tell more. Not negative.',
      }),
    },
    resolve: (cluster, { downForSeconds }, { clusters, hosts, clock }) => {
      const seconds = downForSeconds ?? 3_600;
      if (seconds < 0)
        throw invalidInput('downForSeconds', '`downForSeconds` must not be negative', 'use 0 or more');
      return getCleanupAdvice({ clusters, hosts }, cluster, seconds, clock.now()).map((advice) => ({
        ...advice,
        clusterId: cluster.id,
      }));
    },
  }),
);
