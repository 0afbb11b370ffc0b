// The GraphQL query that reads the content of a config.

import { isUtf8 } from 'node:buffer';
import { namespaceLabel } from '../../../../stack-file/conversion.ts';
import { builder, withPermission } from '../../../graphql/builder.ts';
import { needsPermission } from '../../../operations/needs-permission.ts';
import { queryManager } from '../../clusters/managers/query-manager.ts';
import { filterByStackScope } from '../../clusters/object-rules/stack-scope.ts';
import { listQueriedClusters } from '../../clusters/query-scope.ts';
import { findSecretOrConfig, readSecretsOrConfigs } from '../secret-or-config.ts';
import { ConfigRef, type SecretOrConfigView } from './secret-or-config.ts';

const ConfigContentRef = builder
  .objectRef<{ config: SecretOrConfigView; data: string }>('ConfigContent')
  .implement({
    description: 'The content of a config. Templates in it are not expanded.',
    fields: (t) => ({
      config: t.expose('config', { type: ConfigRef }),
      base64: t.exposeString('data'),
      text: t.string({
        nullable: true,
        description: 'Null if it is not UTF-8 text.',
        resolve: ({ data }) => {
          const bytes = Buffer.from(data, 'base64');
          return isUtf8(bytes) && !bytes.includes(0) ? bytes.toString() : null;
        },
      }),
    }),
  });

builder.queryField('configContent', (t) =>
  t.field({
    type: ConfigContentRef,
    nullable: true,
    ...withPermission(
      'config:reveal',
      'The content of a config, read live from a manager. Each reading is recorded in the audit log. To change it, use `rotateConfig`. Null if the cluster does not exist or you may not see it. Codes: NOT_FOUND, NOT_ALLOWED, CLUSTER_UNREACHABLE, AUDIT_UNAVAILABLE.',
    ),
    extensions: { cost: 5_000 },
    args: {
      cluster: t.arg.id({ required: true }),
      config: t.arg.string({ required: true, description: 'Id or name.' }),
    },
    resolve: async (_, args, context) => {
      const clusterId = listQueriedClusters(context, args.cluster)[0]?.id;
      if (!clusterId) return null;
      const { kept, services } = await readSecretsOrConfigs(context, 'CONFIG', clusterId);
      const views = kept.map((object) => ({ id: object.id, clusterId, object, services }));
      const visible = filterByStackScope(context, views, ({ object }) => object.labels);
      const { id, name, labels } = findSecretOrConfig(
        'CONFIG',
        visible.map(({ object }) => object),
        args.config.trim(),
      );
      const place = { cluster: clusterId, stack: labels[namespaceLabel] ?? null };
      if (!context.principals.authorize(context.requester.actor, 'config:reveal', place))
        throw needsPermission(context, context.requester.actor, place, `reading ${name}`, 'config:reveal');
      const { data } = await queryManager(context, clusterId, { kind: 'ReadConfigData', id });
      await context.recordAccess(context.requester, {
        action: 'readConfig',
        clusterId,
        stack: place.stack,
        target: { kind: 'CONFIG', id, name },
        input: {},
      });
      return { config: visible.find((view) => view.id === id) as SecretOrConfigView, data };
    },
  }),
);
