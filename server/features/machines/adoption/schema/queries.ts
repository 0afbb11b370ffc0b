// The query `adoptionReport`.
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { NextStepRef } from '../../../../graphql/next-step.ts';
import type { ObservedNode } from '../../../../swarm/clusters/cluster.ts';
import { listQueriedClusters } from '../../../../swarm/clusters/query-scope.ts';
import { type AdoptionReport, readAdoptionReport } from '../report.ts';

const StackRef = builder.objectRef<AdoptionReport['stacks'][number]>('DiscoveredStack').implement({
  description: 'A stack that runs in a cluster, whichever tool deployed it.',
  fields: (t) => ({ name: t.exposeString('name'), serviceCount: t.exposeInt('serviceCount') }),
});

const NodeRef = builder.objectRef<ObservedNode>('NodeWithoutAgent').implement({
  description: 'A node on which Skep cannot read logs, volumes or usage, or open shells.',
  fields: (t) => ({
    nodeId: t.exposeID('id'),
    hostname: t.exposeString('hostname'),
    isDown: t.boolean({ resolve: ({ status }) => status.state === 'DOWN' }),
  }),
});

const ServiceRef = builder.objectRef<AdoptionReport['blockedServices'][number]>('BlockedService').implement({
  description: 'A service whose update Skep would refuse.',
  fields: (t) => ({
    serviceId: t.exposeID('id'),
    name: t.exposeString('name'),
    message: t.exposeString('message', {
      description:
        'Starts with `name`, followed by the settings that need access, and what you or the hosts lack.',
    }),
  }),
});

const AdoptionReportRef = builder.objectRef<AdoptionReport>('AdoptionReport').implement({
  description: 'What runs in a cluster, and what Skep still needs to manage all of it.',
  fields: (t) => ({
    serviceCount: t.exposeInt('serviceCount', {
      nullable: true,
      description: 'Includes services outside stacks. Null if there is a `readError`.',
    }),
    readError: t.exposeString('readError', {
      nullable: true,
      description: 'Why the services could not be read. `stacks` and `blockedServices` are then empty.',
    }),
    stacks: t.expose('stacks', { type: [StackRef] }),
    nodesWithoutAgent: t.expose('nodesWithoutAgent', { type: [NodeRef] }),
    blockedServices: t.expose('blockedServices', { type: [ServiceRef] }),
    hostStep: t.expose('hostStep', {
      type: NextStepRef,
      nullable: true,
      description: 'One command for all hosts that allow too little, or that are up and have no agent.',
    }),
    permissionHint: t.exposeString('permissionHint', {
      nullable: true,
      description: 'How to get the permissions that you lack for these services.',
    }),
  }),
});

builder.queryField('adoptionReport', (t) =>
  t.field({
    type: AdoptionReportRef,
    nullable: true,
    ...withPermission(
      'cluster:read',
      'Checks a cluster before or after adoptCluster. Changes nothing. Null if you see no such cluster.',
    ),
    extensions: { cost: 20_000 },
    args: { cluster: t.arg.id({ required: true }) },
    resolve: (_, args, context) => {
      const [cluster] = listQueriedClusters(context, args.cluster);
      const deps = { ...context, authorize: context.principals.authorize };
      return cluster ? readAdoptionReport(deps, cluster, context.requester.actor) : null;
    },
  }),
);
