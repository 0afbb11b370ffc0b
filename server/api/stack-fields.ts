// Lists the fields that a key limited to stacks may query. All other fields are forbidden, including ones
// added later.
import {
  type DocumentNode,
  type GraphQLSchema,
  getNamedType,
  TypeInfo,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import { Failure } from '../platform/failure.ts';

/**
 * All fields of these types are allowed, because none leads to data outside a stack. The root fields return
 * only objects of the key's stacks.
 */
const allowedTypes: ReadonlySet<string> = new Set([
  // Each mutation is checked against its targets in features/stacks/stack-limits.ts.
  'Mutation',
  'Viewer',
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
  'NextStep',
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
  'ServiceEdge',
  'ServiceFileReference',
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

const allowedFields: Readonly<Record<string, readonly string[]>> = {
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

const failureCache = new WeakMap<DocumentNode, Failure | null>();

const findForbiddenField = (schema: GraphQLSchema, document: DocumentNode): Failure | null => {
  const forbidden: string[] = [];
  const typeInfo = new TypeInfo(schema);
  visit(
    document,
    visitWithTypeInfo(typeInfo, {
      Field: ({ name: { value: name } }) => {
        const type = getNamedType(typeInfo.getParentType())?.name ?? '';
        const isAllowed = name.startsWith('__') || type.startsWith('__') || allowedTypes.has(type);
        if (!isAllowed && !allowedFields[type]?.includes(name)) forbidden.push(`${type}.${name}`);
      },
    }),
  );
  const [first] = forbidden;
  return first === undefined
    ? null
    : new Failure(
        'FORBIDDEN',
        `a key for stacks cannot read ${first}`,
        'use a key that is not limited to stacks',
      );
};

/** @throws Failure FORBIDDEN */
export const checkStackFields = (schema: GraphQLSchema, document: DocumentNode): void => {
  let failure = failureCache.get(document);
  if (failure === undefined) {
    failure = findForbiddenField(schema, document);
    failureCache.set(document, failure);
  }
  if (failure) throw failure;
};
