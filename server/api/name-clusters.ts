// Adds `--cluster` to the commands in all fields that contain sentences, for a reader who can see several clusters.
import { type GraphQLObjectType, type GraphQLSchema, getNamedType, isObjectType } from 'graphql';
import { nameClusterInText } from '../../shared/name-cluster.ts';
import type { Context } from '../graphql/context.ts';
import { findStepCluster, type InCluster, parentClusterId } from '../graphql/step-cluster.ts';
import { isMessageField, mapResolved, mapTexts } from './message-fields.ts';

/** Their objects do not say which cluster they are about, so they get that of their parent or of its arguments. */
const inheritingTypes: ReadonlySet<string> = new Set([
  'AdoptionReport',
  'BlockedService',
  'CleanupAdvice',
  'Failure',
  'FollowPlan',
  'FollowPreview',
  'GitSourcePlan',
  'OperationStep',
  'Readiness',
  'ReadinessFinding',
  'ReadinessHost',
  'Reminder',
  'RepositoryPlan',
  'StackPlan',
  'StackRemark',
  'StackReport',
  'StackRequirement',
  'StackStep',
  'Subject',
  'SyncIssue',
  'UnpinnedData',
  'Warning',
]);

type Source = InCluster & { id?: unknown; clusterId?: unknown; operation?: { clusterId?: unknown } };
type Args = { cluster?: unknown; input?: { cluster?: unknown } };

const getClusterId = (type: GraphQLObjectType, source: Source | undefined, args: Args): unknown =>
  (type.name === 'Cluster' ? source?.id : undefined) ??
  source?.place?.cluster ??
  source?.clusterId ??
  source?.[parentClusterId] ??
  source?.operation?.clusterId ??
  args.cluster ??
  args.input?.cluster;

const isPlainObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;

/** Changes the resolvers of the schema in place. They must receive the ids of clusters, not their names. */
export const nameClusters = (schema: GraphQLSchema): GraphQLSchema => {
  for (const type of Object.values(schema.getTypeMap()).filter(isObjectType))
    for (const field of Object.values(type.getFields())) {
      const { name: childType } = getNamedType(field.type);
      // Other steps, such as those of a recovery plan, can be for another cluster than their parent.
      const inherits =
        inheritingTypes.has(childType) || (childType === 'NextStep' && inheritingTypes.has(type.name));
      if (!inherits && !isMessageField(type, field)) continue;
      // Compiled queries pass no `info`, which graphql's default resolver needs.
      const { resolve = (source) => source[field.name] } = field;
      field.resolve = (source, args, context: Context, info) => {
        const value = resolve(source, args, context, info);
        const id = getClusterId(type, source, args);
        if (typeof id !== 'string') return value;
        return inherits
          ? mapResolved(value, (child) =>
              isPlainObject(child) ? { ...child, [parentClusterId]: id } : child,
            )
          : mapTexts(value, (text) =>
              text.includes('skep ') ? nameClusterInText(text, findStepCluster(context, id)) : text,
            );
      };
    }
  return schema;
};
