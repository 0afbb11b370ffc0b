// The queries `whatIf` and `singleFailures`.

import { builder, withPermission } from '../../../../graphql/builder.ts';
import type { Context } from '../../../../graphql/context.ts';
import { ServiceImpactRef } from '../../../../operations/schema/impact.ts';
import { listUnchecked } from '../../../../operations/task-effect.ts';
import { Failure, invalidInput } from '../../../../platform/failure.ts';
import { listClustersInScope } from '../../../../swarm/clusters/find.ts';
import { adviseOnCount } from '../../../../swarm/clusters/health/advice.ts';
import type { Quorum } from '../../../../swarm/clusters/health/quorum.ts';
import type { NodeObservation } from '../../../../swarm/clusters/observe/observation.ts';
import { QuorumRef, type QuorumView } from '../../../../swarm/clusters/schema/quorum.ts';
import { LabelInput } from '../../../../swarm/nodes/schema/inputs.ts';
import { type DataRecord, formatRecord } from '../../../../swarm/services/data/inventory/record.ts';
import { seemsMovable } from '../../../../swarm/services/data/movable.ts';
import { findNodesByLabel } from '../select-nodes.ts';
import type { FailureRanking, WhatIfResult } from '../what-if.ts';

const maxListLength = 1_000;

const findVisibleCluster = ({ clusters, scopeOf, requester }: Context, id: string | number) =>
  listClustersInScope(clusters, scopeOf(requester)).find((cluster) => cluster.id === String(id));

const withAdvice = (quorum: Quorum): QuorumView => ({
  clusterId: null,
  quorum,
  advice: adviseOnCount(quorum),
});

const LostNodeRef = builder.objectRef<NodeObservation>('LostNode').implement({
  description: 'A node that is assumed to fail.',
  fields: (t) => ({ nodeId: t.exposeID('id'), hostname: t.exposeString('hostname') }),
});

const StoredDataRef = builder.objectRef<DataRecord>('StoredData').implement({
  description: 'A volume or bind-mounted folder that holds data on one host, whether or not a task uses it.',
  fields: (t) => ({
    kind: t.exposeString('kind', { description: 'VOLUME or BIND.' }),
    source: t.exposeString('source', { description: 'The volume’s name, or the path on the host.' }),
    nodeId: t.exposeID('nodeId'),
    hostname: t.exposeString('hostname'),
    serviceName: t.exposeString('serviceName', {
      nullable: true,
      description: 'The last service that used it, which may have been removed.',
    }),
    anonymousPath: t.exposeString('path', {
      nullable: true,
      description: 'Where an anonymous volume is mounted.',
    }),
    isMovable: t.boolean({
      description:
        'Its service has only named volumes, all on this node, which is up. So `moveService` may take them elsewhere.',
      resolve: (record, _, context) => {
        const node = context.clusters.find(record.clusterId)?.nodes.get(record.nodeId);
        return node !== undefined && seemsMovable(context, node, record);
      },
    }),
    summary: t.string({ description: 'Such as `volume dbdata on w1 (db)`.', resolve: formatRecord }),
  }),
});

const WhatIfRef = builder.objectRef<WhatIfResult>('WhatIf').implement({
  description: 'What would happen if some nodes failed at the same time.',
  fields: (t) => ({
    lostNodes: t.field({
      type: [LostNodeRef],
      resolve: ({ lostNodes }) => lostNodes.toSorted((a, b) => (a.hostname < b.hostname ? -1 : 1)),
    }),
    quorumBefore: t.field({ type: QuorumRef, resolve: ({ quorum }) => withAdvice(quorum.before) }),
    quorumAfter: t.field({
      type: QuorumRef,
      description: 'Without a quorum, Docker replaces no tasks.',
      resolve: ({ quorum }) => withAdvice(quorum.after),
    }),
    services: t.expose('services', {
      type: [ServiceImpactRef],
      description: 'The services that lose a task, the worst fate first.',
    }),
    storedData: t.field({
      type: [StoredDataRef],
      description: 'The data that stays on these nodes, without empty, shared and disposable volumes.',
      resolve: ({ lostNodes }, _, { dataTracker }) =>
        lostNodes.flatMap(({ id }) => dataTracker.listStoredData(id)),
    }),
    unaffectedServices: t.int({
      description: 'How many services neither run on these nodes nor wait for them.',
      resolve: ({ serviceCount, services }) => serviceCount - services.length,
    }),
    unchecked: t.stringList({ description: 'What Skep could not check.', resolve: listUnchecked }),
  }),
});

const FailureRankingRef = builder.objectRef<FailureRanking>('FailureRanking').implement({
  description: 'The failures of single nodes, ranked by harm.',
  fields: (t) => ({
    totalCount: t.exposeInt('totalCount', { description: 'How many nodes are up.' }),
    failures: t.expose('failures', {
      type: [WhatIfRef],
      description:
        'The worst first: a lost quorum, then most services that leave data, cannot be placed, are interrupted or are degraded.',
    }),
  }),
});

builder.queryFields((t) => ({
  whatIf: t.field({
    type: WhatIfRef,
    nullable: true,
    ...withPermission(
      'cluster:read',
      'What would happen if these nodes, and all nodes with any of these labels, failed together. Changes nothing. Null if you see no such cluster. NOT_FOUND: a name or label matches no node.',
    ),
    extensions: { cost: 20_000 },
    args: {
      cluster: t.arg.id({ required: true }),
      nodes: t.arg.idList({ description: 'Ids or hostnames.' }),
      labels: t.arg({ type: [LabelInput], description: 'An empty value matches any.' }),
    },
    resolve: (_, args, context) => {
      const { requester, findNodes, whatIf } = context;
      const cluster = findVisibleCluster(context, args.cluster);
      if (!cluster) return null;
      const [refs, labels] = [[...new Set(args.nodes?.map(String))], args.labels ?? []];
      if (refs.length + labels.length === 0 || refs.length + labels.length > maxListLength)
        throw new Failure(
          'BAD_USER_INPUT',
          `whatIf needs 1 to ${maxListLength} nodes or labels`,
          'to rank all nodes, use singleFailures',
        );
      const nodes = [
        ...refs.map((ref) => cluster.nodes.get(ref) ?? findNodes.one(ref, cluster.id, requester).node),
        ...labels.flatMap(({ key, value }) => findNodesByLabel(cluster, { key, value: value ?? '' })),
      ];
      return whatIf.lose(cluster, [...new Map(nodes.map((node) => [node.id, node])).values()]);
    },
  }),
  singleFailures: t.field({
    type: FailureRankingRef,
    nullable: true,
    ...withPermission(
      'cluster:read',
      'Ranks the failure of each node by harm. Changes nothing. Null if you see no such cluster.',
    ),
    extensions: { cost: 50_000 },
    args: {
      cluster: t.arg.id({ required: true }),
      first: t.arg.int({ defaultValue: 20, description: '1 to 1,000.' }),
    },
    resolve: (_, args, context) => {
      const first = args.first ?? 20;
      if (first < 1 || first > maxListLength)
        throw invalidInput('first', `first must be between 1 and ${maxListLength}`);
      const cluster = findVisibleCluster(context, args.cluster);
      return cluster && context.whatIf.rank(cluster, first);
    },
  }),
}));
