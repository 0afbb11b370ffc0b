// The `preflight` mutation.

import { builder } from '../../graphql/builder.ts';
import { payloadMutation } from '../../operations/schema/operation-mutation.ts';
import { preflightMutation } from '../preflight/preflight.ts';
import { getReadiness } from '../preflight/readiness.ts';
import { ReadinessRef } from './readiness.ts';

const PreflightHostInput = builder.inputType('PreflightHostInput', {
  description: 'A host to check, with the addresses that it would use.',
  fields: (t) => ({
    host: t.id({ required: true }),
    advertiseAddr: t.string({
      description:
        'As in initCluster and joinHosts. Default: the address of its membership, its only address, or the one in a network of the cluster’s hosts.',
    }),
    dataPathAddr: t.string({ description: 'Default: `advertiseAddr`.' }),
  }),
});

const PreflightRole = builder.enumType('PreflightRole', {
  description: 'Options for the check.',
  values: ['WORKER', 'MANAGER'] as const,
});

payloadMutation(preflightMutation, {
  description:
    'Checks whether hosts can form or join a swarm. Agents test the ports between each pair of hosts in both directions, and report engine versions, clocks, addresses and MTUs. They open 2377, 7946 and the data path port for at most ten seconds and answer only this check. Between members of a swarm, they test the data path port and its MTU; a fault stays in `problems` until a later check clears it. They also connect to the published TCP ports of the named members. Changes nothing on the hosts. A dry run only says whether the check can run. Codes: HOST_OFFLINE.',
  fields: (t) => ({
    cluster: t.id({ description: 'Also check each host against the connected hosts of this cluster.' }),
    hosts: t.field({ type: [PreflightHostInput], required: true, description: 'At most 200.' }),
    role: t.field({
      type: PreflightRole,
      description:
        'The role that the hosts will get. For workers, port 2377 is not checked. Default: WORKER with a cluster, MANAGER without.',
    }),
    dataPathPort: t.int({ description: 'UDP port, 1024 to 49151. Default: the cluster’s, or 4789.' }),
  }),
  payload: (t) => ({
    readiness: t.field({
      type: ReadinessRef,
      nullable: true,
      description: 'Null until the result is there. Then also in Operation.readiness.',
      resolve: ({ operation }) => getReadiness(operation.report),
    }),
  }),
});
