// Lists all fields that are served from the projection, so that none is added by accident, and checks that
// the fast path covers the queries of its test.
import { getNamedType, getOperationAST, isLeafType, isObjectType, parse } from 'graphql';
import { describe, expect, it } from 'vitest';
import { createCompileQuery } from '../../../server/api/compiled/compile-query.ts';
import { schema } from '../../../server/api/schema.ts';
import { getFieldDependency, getFieldPermission } from '../../../server/graphql/projection.ts';
import { cachedQueries, cachedServiceQueries } from './cached-queries.ts';

const objects = Object.values(schema.getTypeMap()).flatMap((type) =>
  isObjectType(type) && !type.name.startsWith('__') ? [type] : [],
);
const listed = objects.flatMap((type) =>
  Object.values(type.getFields()).flatMap((field) => {
    const dependency = getFieldDependency(type, field);
    return dependency === null ? [] : [{ type, field, dependency }];
  }),
);

describe('the allow-list of the projection', () => {
  it('has these fields, and no others', () => {
    const lines = listed.map(({ type, field, dependency }) => `${type.name}.${field.name} ${dependency}`);
    expect(lines.sort()).toMatchInlineSnapshot(`
      [
        "Cluster.adoptedAt itself",
        "Cluster.caDigest itself",
        "Cluster.counts itself",
        "Cluster.createdAt itself",
        "Cluster.id itself",
        "Cluster.name itself",
        "Cluster.nodes itself",
        "Cluster.protectData itself",
        "Cluster.protection itself",
        "Cluster.rootRotationInProgress itself",
        "Cluster.settings itself",
        "Cluster.spec itself",
        "Cluster.state itself",
        "ClusterCounts.active itself",
        "ClusterCounts.managers itself",
        "ClusterCounts.nodes itself",
        "ClusterCounts.ready itself",
        "ClusterSettings.autolock itself",
        "ClusterSettings.certificateExpirySeconds itself",
        "ClusterSettings.heartbeatPeriodSeconds itself",
        "ClusterSettings.keepOldSnapshots itself",
        "ClusterSettings.snapshotInterval itself",
        "ClusterSettings.taskHistoryLimit itself",
        "Label.key itself",
        "Label.value itself",
        "ManagerStatus.address itself",
        "ManagerStatus.leader itself",
        "ManagerStatus.reachability itself",
        "Node.availability itself",
        "Node.cluster clusters",
        "Node.downSince itself",
        "Node.engineLabels itself",
        "Node.engineVersion itself",
        "Node.health itself",
        "Node.hostname itself",
        "Node.id itself",
        "Node.isSuperseded clusters",
        "Node.joinedAt itself",
        "Node.labels itself",
        "Node.managerStatus itself",
        "Node.observedRole itself",
        "Node.platform itself",
        "Node.plugins itself",
        "Node.resources itself",
        "Node.role itself",
        "Node.stale clusters",
        "Node.status itself",
        "Node.tlsInfo itself",
        "Node.updatedAt itself",
        "Node.version itself",
        "NodeConnection.edges itself",
        "NodeConnection.eventCursor events",
        "NodeConnection.pageInfo itself",
        "NodeConnection.totalCount itself",
        "NodeEdge.cursor itself",
        "NodeEdge.node itself",
        "NodeHealth.cause itself",
        "NodeHealth.since itself",
        "NodeHealth.state itself",
        "NodeHealth.summary itself",
        "NodeStatus.address itself",
        "NodeStatus.message itself",
        "NodeStatus.state itself",
        "PageInfo.endCursor itself",
        "PageInfo.hasNextPage itself",
        "PageInfo.hasPreviousPage itself",
        "PageInfo.startCursor itself",
        "PinnedHost.hostId now",
        "PinnedHost.isHeld now",
        "PinnedHost.name now",
        "PinnedHost.nodeId now",
        "Platform.architecture itself",
        "Platform.os itself",
        "Plugin.name itself",
        "Plugin.type itself",
        "PublishedPort.mode itself",
        "PublishedPort.protocol itself",
        "PublishedPort.published itself",
        "PublishedPort.target itself",
        "Query.cluster clusters",
        "Query.clusters clusters",
        "Query.node clusters",
        "Query.nodes clusters",
        "Query.services now",
        "Resources.cpus itself",
        "Resources.memoryBytes itself",
        "Service.canRollBack itself",
        "Service.classification now",
        "Service.clusterId itself",
        "Service.completedTasks itself",
        "Service.createdAt itself",
        "Service.desiredTasks itself",
        "Service.id itself",
        "Service.image itself",
        "Service.labels itself",
        "Service.maxReplicasPerNode itself",
        "Service.mode itself",
        "Service.name itself",
        "Service.pin now",
        "Service.ports itself",
        "Service.replicas itself",
        "Service.runStatus now",
        "Service.runningTasks now",
        "Service.stack itself",
        "Service.stale now",
        "Service.tasks now",
        "Service.updateStatus itself",
        "Service.updatedAt itself",
        "Service.usage now",
        "Service.version itself",
        "ServiceClassification.isCertain itself",
        "ServiceClassification.kind itself",
        "ServiceClassification.reason itself",
        "ServiceConnection.edges itself",
        "ServiceConnection.observedAt itself",
        "ServiceConnection.pageInfo itself",
        "ServiceConnection.stale now",
        "ServiceConnection.totalCount itself",
        "ServiceEdge.cursor itself",
        "ServiceEdge.node itself",
        "ServicePin.hosts now",
        "ServicePin.isAutomatic now",
        "ServicePin.isInEffect now",
        "ServiceRunStatus.nextRunAt itself",
        "ServiceRunStatus.state itself",
        "ServiceUpdateStatus.completedAt itself",
        "ServiceUpdateStatus.message itself",
        "ServiceUpdateStatus.startedAt itself",
        "ServiceUpdateStatus.state itself",
        "ServiceUsage.at itself",
        "ServiceUsage.cpuPercent itself",
        "ServiceUsage.memoryLimitBytes itself",
        "ServiceUsage.memoryUsedBytes itself",
        "ServiceUsage.tasks itself",
        "TLSInfo.certIssuerPublicKey itself",
        "TLSInfo.certIssuerSubject itself",
        "TLSInfo.trustRoot itself",
        "Task.createdAt itself",
        "Task.desiredState itself",
        "Task.error itself",
        "Task.exitCode itself",
        "Task.id itself",
        "Task.image itself",
        "Task.message itself",
        "Task.nodeId itself",
        "Task.outOfMemory itself",
        "Task.ports itself",
        "Task.serviceId itself",
        "Task.slot itself",
        "Task.state itself",
        "Task.updatedAt itself",
      ]
    `);
  });

  it('names no field that does not exist', () => {
    for (const type of objects)
      expect(Object.keys(type.getFields())).toEqual(
        expect.arrayContaining(Object.keys((type.extensions.projection as object | undefined) ?? {})),
      );
  });

  it('has no field with its own permission, except at the root, where each has one', () => {
    for (const { type, field } of listed)
      expect([type.name, field.name, getFieldPermission(field)]).toEqual([
        type.name,
        field.name,
        type.name === 'Query' ? 'cluster:read' : null,
      ]);
  });

  it('leads to no type that is served only another way: each listed type has a listed field', () => {
    const types = new Set(listed.map(({ type }) => type.name));
    for (const { field } of listed) {
      const inner = getNamedType(field.type);
      expect(isLeafType(inner) || types.has(inner.name)).toBe(true);
    }
  });
});

describe('the fast path', () => {
  const planOf = createCompileQuery(schema);
  const plan = (query: string) => {
    const document = parse(query);
    const operation = getOperationAST(document);
    return operation && planOf(document, operation, {});
  };
  it.each([...cachedQueries, ...cachedServiceQueries('one')])('covers $name', ({ build }) => {
    expect(plan(build(''))).not.toBeNull();
    expect(plan(build('__schema { queryType { name } }'))).toBeNull();
  });
  it.each([
    'mutation { renameHost(input: { host: "a", name: "b" }) { id } }',
    '{ nodes { edges { node { host { id } } } } }',
    '{ nodes { edges { node { tasks { id } } } } }',
    '{ nodes { edges { node { id history { seq } } } } }',
    '{ clusters { watcher { observedAt } } }',
    '{ clusters { quorum { tolerates } } }',
    '{ clusters { reminders { code } } }',
    '{ hosts { totalCount } }',
    '{ auditLog { edges { cursor } } }',
    '{ eventCursor }',
  ])('leaves %s to yoga', (query) => expect(plan(query)).toBeNull());
});
