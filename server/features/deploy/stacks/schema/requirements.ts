// The query `stackRequirements`.

import * as z from 'zod';
import { isInStackScope } from '../../../../../shared/grants.ts';
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { optional } from '../../../../operations/input.ts';
import { needsPermission } from '../../../../operations/needs-permission.ts';
import { invalidInput } from '../../../../platform/failure.ts';
import { listQueriedClusters } from '../../../../swarm/clusters/query-scope.ts';
import { type Requirement, readRequirements } from '../approvals/requirements.ts';
import type { StackContent } from '../approvals/resources.ts';
import { readRunningRequirements } from '../approvals/running-requirements.ts';
import { readStackHistory } from '../history.ts';
import { normalizeStack, type StacksDeps } from '../plan/checks.ts';
import { findNumberedTarget } from '../rollback/rollback-target.ts';
import { stackNameSchema, stackSourceFields } from '../source.ts';
import { ApprovalKindEnum, StackApprovalRef } from './approvals.ts';
import { StackFileInput, StackVariableInput } from './inputs.ts';

export const RequirementRef = builder.objectRef<Requirement>('StackRequirement').implement({
  description:
    'Something outside a stack that its services use. To approve it, pass its `kind`, `name`, `readOnly` and `objectId` to `approveStack`.',
  fields: (t) => ({
    stack: t.exposeString('stack'),
    kind: t.field({
      type: ApprovalKindEnum,
      nullable: true,
      description: 'Null for a setting that cannot be approved, such as a path with a template.',
      resolve: ({ resource }) => resource?.kind,
    }),
    name: t.string({
      nullable: true,
      description: 'Null if `kind` is.',
      resolve: ({ resource }) => resource?.name,
    }),
    readOnly: t.boolean({ resolve: ({ resource }) => resource?.readOnly ?? false }),
    objectId: t.id({
      nullable: true,
      description: 'The id of the network, secret or config, if it exists and you may see it.',
      resolve: ({ resource }) => resource?.objectId,
    }),
    ownerStack: t.string({
      nullable: true,
      description: 'The stack that the object belongs to, if you may see it.',
      resolve: ({ resource }) => resource?.ownerStack,
    }),
    description: t.exposeString('description', { description: 'Such as `host path /srv/shop (writable)`.' }),
    services: t.exposeStringList('services', { description: 'The names of the services that use it.' }),
    rootReason: t.exposeString('rootReason', {
      nullable: true,
      description: 'Why it amounts to root on the hosts. Its approval then needs `grantees`.',
    }),
    approvals: t.expose('approvals', {
      type: [StackApprovalRef],
      description: 'The approvals that cover it, including those for other users.',
    }),
    isApproved: t.exposeBoolean('isApproved', { description: 'Whether one of `approvals` counts for you.' }),
    obstacle: t.exposeString('obstacle', { nullable: true, description: 'Why you cannot approve it.' }),
  }),
});

const RequirementsInput = builder.inputType('StackRequirementsInput', {
  description: 'The input of `stackRequirements`. Without `files` and `version`, it selects what runs.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    stack: t.string({ description: 'Default: all running stacks that you can see.' }),
    files: t.field({
      type: [StackFileInput],
      description: 'Stack files. The files that they reference are not needed.',
    }),
    variables: t.field({ type: [StackVariableInput] }),
    folder: t.string({ description: 'Absolute folder where relative paths of the files begin. Default /.' }),
    version: t.int({ description: 'The number of a stored version, for a rollback.' }),
  }),
});

const inputSchema = z
  .object({
    stack: optional(stackNameSchema),
    files: optional(stackSourceFields.files),
    variables: stackSourceFields.variables,
    folder: stackSourceFields.folder,
    version: optional(z.number().int().min(1, 'must be a version number, which starts at 1')),
  })
  .refine(({ stack, files, version }) => stack !== null || (files ?? version) === null, {
    path: ['stack'],
    message: 'is required with files or version',
  })
  .refine(({ files, version }) => files === null || version === null, {
    path: ['version'],
    message: 'cannot be combined with files',
  });

const readVersion = async (
  { versions }: StacksDeps,
  clusterId: string,
  name: string,
  number: number,
): Promise<StackContent> => {
  const version = findNumberedTarget(await readStackHistory(versions, clusterId, name), number);
  const { services, networks, configs } = await versions.readContent(version);
  const isOwn = ({ spec }: { spec: object | null }): boolean => spec !== null;
  return { name, services, networks: networks.filter(isOwn), configs: configs.filter(isOwn) };
};

builder.queryField('stackRequirements', (t) =>
  t.field({
    type: [RequirementRef],
    nullable: true,
    ...withPermission(
      'cluster:read',
      'What running stacks, stack files or a version need approvals for. `files` and `version` require service:write. Null if you may not see the cluster or stack. Read live, with the codes of `planStack`.',
    ),
    extensions: { cost: 20_000 },
    args: { input: t.arg({ type: RequirementsInput, required: true }) },
    resolve: async (_, { input }, context) => {
      const {
        principals,
        requester: { actor },
      } = context;
      const [cluster] = listQueriedClusters(context, input.cluster);
      if (!cluster) return null;
      const { data, error } = inputSchema.safeParse(input);
      if (!data)
        throw invalidInput(
          ['input', ...(error.issues[0]?.path ?? [])],
          error.issues.map(({ path, message }) => `input.${path.join('.')} ${message}`).join(', '),
        );
      const { stack, files, version } = data;
      const scope = principals.getStackScope(actor, 'cluster:read', cluster.id);
      const isVisible = (name: string): boolean => isInStackScope(scope, name);
      if (stack !== null && !isVisible(stack)) return null;
      const deps = { ...context, authorize: principals.authorize };
      if (stack === null || (files ?? version) === null)
        return readRunningRequirements(
          deps,
          actor,
          cluster.id,
          (name) => isVisible(name) && name === (stack ?? name),
        );
      const place = { cluster: cluster.id, stack };
      if (!principals.authorize(actor, 'service:write', place))
        throw needsPermission(context, actor, place, 'checking files or a version', 'service:write');
      const content =
        files === null
          ? await readVersion(deps, cluster.id, stack, Number(version))
          : await normalizeStack(
              await context.parseStack(stack, { ...data, files, attachments: '[]', ignoreAttachments: true }),
            );
      return readRequirements(deps, actor, cluster.id, content);
    },
  }),
);
