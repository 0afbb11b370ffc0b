// Lists the fields that a grant for stacks opens. All other fields need a grant for the whole cluster, including
// ones added later.

import {
  type DefinitionNode,
  type GraphQLSchema,
  getNamedType,
  isObjectType,
  Kind,
  type OperationDefinitionNode,
  TypeInfo,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import { getAtPath } from '../../shared/json.ts';
import type { Grants } from '../access/grants.ts';
import { stackPermissions } from '../access/permissions.ts';
import { describeStackLimit } from '../operations/needs-permission.ts';
import { Failure } from '../platform/failure.ts';
import { listRootFields } from './root-fields.ts';

/**
 * All fields of these types are allowed, because none leads to data outside a stack. The root fields return
 * only objects of the key's stacks.
 */
const legacyTypes: ReadonlySet<string> = new Set([
  // Each mutation is checked against its targets in features/deploy/stacks/stack-limits.ts.
  'Mutation',
  'Viewer',
  'Grant',
  'Permission',
  'PageInfo',
  'Actor',
  'Change',
  'Failure',
  'FailedTask',
  'Label',
  'Warning',
  'GuardResult',
  'Impact',
  'ServiceImpact',
  'LocalData',
  'Progress',
  'Subject',
  'SummaryParts',
  'NextStep',
  'StepView',
  'MutationCall',
  'Operation',
  'OperationConnection',
  'OperationEdge',
  'OperationEvent',
  'OperationStep',
  'OperationTarget',
  'UndoOperationPayload',
  'Secret',
  'SecretConnection',
  'SecretEdge',
  'Config',
  'ConfigConnection',
  'ConfigEdge',
  'ConfigContent',
  'KeptUser',
  'Volume',
  'VolumeGap',
  'VolumeList',
  'VolumeService',
  'Network',
  'NetworkConnection',
  'NetworkEdge',
  'NetworkService',
  'NetworkSubnet',
  'ServiceDiscovery',
  'Stack',
  'RolledBackUpdate',
  'StackApproval',
  'StackRequirement',
  'StackExport',
  'StackExportAttachment',
  'StackExportLimitation',
  'StackPlan',
  'StackReport',
  'StackStep',
  'StackRemark',
  'Version',
  'VersionImage',
  'Commit',
  'VersionContent',
  'VersionFile',
  'VersionAttachment',
  'VersionVariable',
  'VersionService',
  'VersionConfig',
  'VersionDifference',
  'Service',
  'ServiceClassification',
  'ServiceConnection',
  'ServiceData',
  'ServiceEdge',
  'ServiceFileReference',
  'ServicePin',
  'PinnedHost',
  'UnpinnedData',
  'ServiceResourceAmounts',
  'ServiceRunStatus',
  'ServiceUpdateStatus',
  'ServiceUsage',
  'EnvironmentVariable',
  'Mount',
  'PublishedPort',
  'RestartPolicy',
  'UpdatePolicy',
  'Task',
  'TaskCause',
  'TaskUsage',
  'ExcludedNode',
  'PlacementRefusal',
  'LogPage',
  'LogBatch',
  'LogLine',
  'LogNotice',
  'LogTask',
]);

const legacyFields: Readonly<Record<string, readonly string[]>> = {
  Query: [
    'viewer',
    'permissions',
    'serverVersion',
    'eventCursor',
    'clusters',
    'stacks',
    'planStack',
    'stackApprovals',
    'stackRequirements',
    'exportStack',
    'stackVersions',
    'serviceVersions',
    'versionContent',
    'versionDiff',
    'service',
    'services',
    'secrets',
    'configs',
    'configContent',
    'volumes',
    'networks',
    'network',
    'logs',
    'operation',
    'operationByKey',
    'operations',
  ],
  Subscription: ['operationChanged', 'logLines'],
  Cluster: ['id', 'name', 'state'],
  Node: ['id', 'hostname'],
};

/** An upgrade must not open these to the keys for stacks of 0.2.0 and earlier. */
const teamTypes: ReadonlySet<string> = new Set([
  'Session',
  'CreateSignInLinkPayload',
  'Event',
  'ServiceEvent',
  'SecretEvent',
  'ConfigEvent',
  'NetworkEvent',
  'Problem',
  'ProblemEvent',
  'ProblemSubject',
  'ProblemSymptom',
  'Silence',
  'CreateSilencePayload',
  'AuditEvent',
  'AuditRecord',
  'AuditRecordConnection',
  'AuditRecordEdge',
  'AuditTarget',
  'GitSource',
  'GitSourceEvent',
  'GitSourceOptions',
  'GitSourcePlan',
  'RepositoryPlan',
  'ServiceDrift',
  'SyncIssue',
  'SyncPause',
  'UsageChart',
  'UsageMark',
  'UsageSeries',
]);

const teamFields: Readonly<Record<string, readonly string[]>> = {
  Query: ['sessions', 'problems', 'silences', 'auditLog', 'gitSources', 'planRepository', 'stackUsageChart'],
  Cluster: ['staleSince', 'servicesStaleSince', 'successorId'],
  Subscription: [
    'problemChanged',
    'auditRecorded',
    'serviceChanged',
    'secretChanged',
    'configChanged',
    'networkChanged',
    'gitSourceChanged',
  ],
};

export const isStackField = (type: string, field: string, hasLegacyLimits: boolean = false): boolean =>
  field.startsWith('__') ||
  type.startsWith('__') ||
  legacyTypes.has(type) ||
  (legacyFields[type]?.includes(field) ?? false) ||
  (!hasLegacyLimits && (teamTypes.has(type) || (teamFields[type]?.includes(field) ?? false)));

type Selection = { operation: OperationDefinitionNode; fragments: readonly DefinitionNode[] };

const selectionCache = new WeakMap<
  OperationDefinitionNode,
  readonly (readonly [type: string, field: string])[]
>();

/** Lists the fields of the operation that are closed to a key with legacy limits. */
const listRestrictedFields = (schema: GraphQLSchema, { operation, fragments }: Selection) => {
  const cached = selectionCache.get(operation);
  if (cached) return cached;
  const fields: [type: string, field: string][] = [];
  const typeInfo = new TypeInfo(schema);
  visit(
    { kind: Kind.DOCUMENT, definitions: [operation, ...fragments] },
    visitWithTypeInfo(typeInfo, {
      Field: ({ name: { value: field } }) => {
        const type = getNamedType(typeInfo.getParentType())?.name ?? '';
        if (!isStackField(type, field, true)) fields.push([type, field]);
      },
    }),
  );
  selectionCache.set(operation, fields);
  return fields;
};

/** Returns the first field of the operation that a grant for stacks does not open, as `Type.field`. */
export const findClusterField = (
  schema: GraphQLSchema,
  selection: Selection,
  hasLegacyLimits: boolean,
): string | undefined =>
  listRestrictedFields(schema, selection)
    .find(([type, field]) => !isStackField(type, field, hasLegacyLimits))
    ?.join('.');

/** @param path `Type.field`. A field without a permission of its own is a part of the cluster's state. */
const getFieldPermission = (schema: GraphQLSchema, path: string): string => {
  const [typeName = '', fieldName = ''] = path.split('.');
  const type = schema.getType(typeName);
  const options = isObjectType(type) ? type.getFields()[fieldName]?.extensions.pothosOptions : undefined;
  const permission = getAtPath(options, 'authScopes.permission');
  return typeof permission === 'string' ? permission : 'cluster:read';
};

/** Returns the permission of a requested mutation that no grant for stacks can have. It explains more than a field's. */
const findClusterPermission = (
  schema: GraphQLSchema,
  { operation, fragments }: Selection,
): string | undefined => {
  const mutations = operation.operation === 'mutation' ? schema.getMutationType()?.getFields() : undefined;
  return listRootFields(fragments, operation)
    .map((node) => mutations?.[node.name.value]?.extensions.actionPermission)
    .filter((permission) => typeof permission === 'string')
    .find((permission) => !stackPermissions.some((allowed) => allowed === permission));
};

/**
 * Refuses an operation of a caller that has only stacks, if it selects more.
 * @throws Failure FORBIDDEN
 */
export const checkStackFields = (schema: GraphQLSchema, selection: Selection, grants: Grants): void => {
  if (grants.length === 0 || grants.some(({ stacks }) => stacks === null)) return;
  const field = findClusterField(
    schema,
    selection,
    grants.some((grant) => grant.hasLegacyStackLimits),
  );
  if (field !== undefined)
    throw new Failure(
      'FORBIDDEN',
      `a key for stacks cannot read ${field}`,
      'leave that field out, or use a key that is not limited to stacks',
      {
        title: describeStackLimit(
          findClusterPermission(schema, selection) ?? getFieldPermission(schema, field),
        ),
      },
    );
};
