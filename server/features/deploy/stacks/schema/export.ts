// The GraphQL query that exports a running stack.

import { builder, withPermission } from '../../../../graphql/builder.ts';
import { Failure } from '../../../../platform/failure.ts';
import { listClustersInScope } from '../../../../swarm/clusters/find.ts';
import { allowStaleDescription } from '../../../../swarm/services/schema/queries.ts';
import { exportStack, type StackExport } from '../export/export-stack.ts';
import { readLastKnownServices, readLastKnownStack } from '../export/last-known.ts';
import { type ExportLimitation, readRunningStack } from '../export/read-specs.ts';
import { readStackServices } from '../stack-state.ts';
import { findWritableStack } from './writable-stack.ts';

const AttachmentRef = builder
  .objectRef<StackExport['attachments'][number]>('StackExportAttachment')
  .implement({
    description: 'The file of a config.',
    fields: (t) => ({
      path: t.exposeString('path', { description: 'Relative to the stack file.' }),
      content: t.exposeString('content', { description: 'In base64.' }),
    }),
  });

const LimitationRef = builder.objectRef<ExportLimitation>('StackExportLimitation').implement({
  description: 'Something of the running stack that the exported file does not reproduce.',
  fields: (t) => ({
    name: t.exposeString('name', { description: 'Of the service or network, or else of the stack.' }),
    fields: t.exposeStringList('fields', { description: 'Named as in `StackStep.changes`.' }),
    message: t.exposeString('message'),
  }),
});

const StackExportRef = builder.objectRef<StackExport & { stale: boolean }>('StackExport').implement({
  description: 'A running stack as a stack file.',
  fields: (t) => ({
    content: t.exposeString('content', {
      description: 'The stack file, with environment values. It refers to secrets as external.',
    }),
    stale: t.exposeBoolean('stale', {
      description: 'The managers cannot be read, so this is the last known state.',
    }),
    attachments: t.expose('attachments', { type: [AttachmentRef], description: 'Only with `withConfigs`.' }),
    limitations: t.expose('limitations', {
      type: [LimitationRef],
      description: 'If it is empty, deploying the file with `resolveImage: CHANGED` changes nothing.',
    }),
  }),
});

builder.queryField('exportStack', (t) =>
  t.field({
    type: StackExportRef,
    nullable: true,
    ...withPermission(
      'service:write',
      'A stack file for a running stack, also one that docker deployed. Each export is recorded in the audit log. Null if the cluster or stack does not exist or you may not see it. Codes: FORBIDDEN, AUDIT_UNAVAILABLE, and those of `services`.',
    ),
    extensions: { cost: 1_000 },
    args: {
      cluster: t.arg.id({ required: true }),
      stack: t.arg.string({ required: true }),
      allowStale: t.arg.boolean({ description: allowStaleDescription }),
      withConfigs: t.arg.boolean({
        description:
          'Also return the contents of the stack’s own configs, which needs config:reveal. Otherwise the file refers to them as external.',
      }),
      withDigestComments: t.arg.boolean({
        description: 'Name the digest of each image in a comment, which deployments ignore. Default true.',
      }),
    },
    resolve: async (_, { cluster, stack, ...args }, context) => {
      const { clusters, scopeOf, requester, principals, recordAccess } = context;
      const [name, withConfigs] = [stack.trim(), args.withConfigs ?? false];
      const clusterId = listClustersInScope(clusters, scopeOf(requester)).find(
        ({ id }) => id === cluster,
      )?.id;
      const place = clusterId && findWritableStack(context, clusterId, name, 'exporting');
      if (!place) return null;
      if (withConfigs && !principals.authorize(requester.actor, 'config:reveal', place))
        throw new Failure(
          'FORBIDDEN',
          'exporting the contents of configs needs the permission config:reveal',
          `you can export without them. Otherwise, ${principals.getPermissionHint(requester.actor, ['config:reveal'], place)}`,
        );
      const readLive = async () => ({
        services: await readStackServices(context, clusterId, name),
        stale: false,
      });
      const { services, stale } = await (args.allowStale
        ? context.lastKnown.readWithFallback(clusterId, readLive, async (known) => ({
            services: await readLastKnownServices(context, clusterId, known, name),
            stale: true,
          }))
        : readLive());
      if (services.length === 0) return null;
      await recordAccess(requester, {
        action: 'exportStack',
        clusterId,
        stack: name,
        target: { kind: 'STACK', id: null, name },
        input: { revealsConfigs: withConfigs },
      });
      const readStack = stale ? readLastKnownStack : readRunningStack;
      const found = await readStack(context, clusterId, { name, services, withConfigs });
      const specs = { ...found.specs, withDigestComments: args.withDigestComments ?? true };
      return { ...(await exportStack(context, services, { ...found, specs })), stale };
    },
  }),
);
