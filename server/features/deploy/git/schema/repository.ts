// The GraphQL type of a git repository, and its queries.
import { capitalize } from '../../../../../shared/wording.ts';
import { createdByFieldOptions } from '../../../../access/schema/created-by.ts';
import { builder, toEnumValues, withPermission } from '../../../../graphql/builder.ts';
import { listQueriedClusters } from '../../../../swarm/clusters/query-scope.ts';
import { clusterField } from '../../../../swarm/clusters/schema/cluster.ts';
import { type FetchErrorKind, fetchErrorKinds } from '../repository/fetch-error.ts';
import type { Repository } from '../repository/repository.ts';
import { getFingerprint } from '../repository/ssh-keys.ts';
import type { FetchFailure } from '../repository/store.ts';
import { parseRepositoryUrl } from '../repository/url.ts';
import { gitWebhookPath } from '../repository/webhook-endpoint.ts';
import { CommitRef } from './commit.ts';

const HostKeyRef = builder.objectRef<{ key: string }>('HostKey').implement({
  description: 'A public key of an SSH server.',
  fields: (t) => ({
    key: t.exposeString('key', { description: '`ssh-ed25519 AAAA…`' }),
    type: t.string({ resolve: ({ key }) => key.slice(0, key.indexOf(' ')) }),
    fingerprint: t.string({ description: '`SHA256:…`', resolve: ({ key }) => getFingerprint(key) }),
  }),
});

const FetchFailureKindEnum = builder.enumType('FetchFailureKind', {
  description: 'Why a git repository cannot be fetched.',
  values: toEnumValues({
    ...Object.fromEntries(
      Object.entries(fetchErrorKinds).map(([kind, cause]) => [kind, `${capitalize(cause)}.`]),
    ),
    OTHER: 'See the message.',
  } as Record<FetchErrorKind, string>),
});

const FetchFailureRef = builder.objectRef<FetchFailure>('FetchFailure').implement({
  description: 'The failure of the last fetch of a git repository.',
  fields: (t) => ({
    kind: t.expose('kind', { type: FetchFailureKindEnum }),
    message: t.exposeString('message'),
    since: t.expose('since', { type: 'DateTime', description: 'The first of the failed fetches in a row.' }),
  }),
});

export const RepositoryRef = builder.objectRef<Repository>('Repository').implement({
  description:
    'A git repository that stacks can follow. The API never returns its secrets or variable values.',
  fields: (t) => ({
    id: t.exposeID('id'),
    name: t.exposeString('name'),
    cluster: t.field(clusterField),
    url: t.exposeString('url'),
    createdBy: t.field(createdByFieldOptions),
    branch: t.exposeString('branch', {
      nullable: true,
      description: 'A branch, or a full ref such as `refs/tags/v1`. Null: the default branch.',
    }),
    intervalSeconds: t.exposeInt('intervalSeconds', { description: 'The time between two polls.' }),
    variableNames: t.stringList({ resolve: ({ variableNames }) => [...variableNames] }),
    head: t.expose('head', {
      type: CommitRef,
      nullable: true,
      description: 'The commit of the last successful fetch.',
    }),
    fetchedAt: t.expose('fetchedAt', {
      type: 'DateTime',
      nullable: true,
      description: 'The last successful fetch.',
    }),
    fetchFailure: t.field({
      type: FetchFailureRef,
      nullable: true,
      resolve: ({ id }, _, { repositories }) => repositories.getStored(id)?.status.failure,
    }),
    username: t.string({
      nullable: true,
      resolve: ({ id }, _, { repositories }) => repositories.getStored(id)?.username,
    }),
    hasPassword: t.boolean({
      resolve: ({ id }, _, { repositories }) => repositories.getStored(id)?.secrets?.password != null,
    }),
    hasCaCertificate: t.boolean({
      resolve: ({ id }, _, { repositories }) => repositories.getStored(id)?.caCertificate != null,
    }),
    deployKey: t.string({
      nullable: true,
      description: 'For SSH: the public key to add on the git server.',
      resolve: ({ id }, _, { repositories }) => repositories.getStored(id)?.secrets?.deployKey?.publicKey,
    }),
    hostKeys: t.field({
      type: [HostKeyRef],
      description: 'For SSH: the trusted keys of the git server.',
      resolve: ({ id }, _, { repositories }) =>
        repositories.getStored(id)?.hostKeys.map((key) => ({ key })) ?? [],
    }),
    webhookUrl: t.string({
      description: 'A webhook of GitHub, GitLab, Gitea or Bitbucket to this URL causes a fetch.',
      resolve: ({ id }, _, { consoleUrl }) => `${consoleUrl()}${gitWebhookPath}${id}`,
    }),
  }),
});

builder.queryFields((t) => ({
  repositories: t.field({
    type: [RepositoryRef],
    ...withPermission('cluster:read', 'Git repositories, by cluster and name.'),
    args: { cluster: t.arg.id({ description: 'Default: all clusters that you can see.' }) },
    resolve: (_, { cluster }, context) =>
      listQueriedClusters(context, cluster).flatMap(({ id }) => context.repositories.list(id)),
  }),
  scanHostKeys: t.field({
    type: [HostKeyRef],
    ...withPermission(
      'repository:write',
      'The keys that the SSH server of a URL presents to the Skep server. Verify them before you trust them. Empty for an HTTPS URL, or a cluster that you may not see. FETCH_FAILED.',
    ),
    args: { cluster: t.arg.id({ required: true }), url: t.arg.string({ required: true }) },
    resolve: async (_, args, context) => {
      if (listQueriedClusters(context, args.cluster).length === 0) return [];
      const url = parseRepositoryUrl(args.url);
      return url.protocol === 'ssh'
        ? (await context.repositories.scanHostKeys(url)).map((key) => ({ key }))
        : [];
    },
  }),
}));
