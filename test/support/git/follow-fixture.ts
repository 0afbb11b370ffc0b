// A swarm of one host and a git server, with the calls that tests of followed stacks share.
import { expect } from 'vitest';
import { postGraphQL } from '../../../lab/client.ts';
import type { PerformResult } from '../perform.ts';
import { startStackSystem } from '../stack-system.ts';
import { until } from '../until.ts';
import { startGitServer } from './http-server.ts';
import type { CommitOptions, TestFile } from './repository.ts';

type Fields = Record<string, any>;

export type FollowFixture = Awaited<ReturnType<typeof startFollowFixture>>;
export type FollowedRepository = Awaited<ReturnType<FollowFixture['addRepository']>>;

const sourceFields = `id stack state paths isManual operationId pause { by reason } headCommit { id }
  runningCommit { id subject author } issue { kind isRolledBack commit { id } failure { code message hint } }`;

export const toStackFile = (services: Fields, rest: Fields = {}): string =>
  JSON.stringify({ services, ...rest });

export const startFollowFixture = async (options: Parameters<typeof startStackSystem>[0] = {}) => {
  const [stacks, gitServer] = await Promise.all([startStackSystem(options), startGitServer()]);
  const { system, cluster, perform } = stacks;

  const readSource = async (stack: string, fields: string = sourceFields): Promise<Fields> =>
    (await system.graphql(`query($stack: String) { gitSources(stack: $stack) { ${fields} } }`, { stack }))
      .gitSources[0];

  const waitForSource = (stack: string, expected: Fields): Promise<Fields> =>
    until(
      async () => {
        const source = await readSource(stack);
        expect(source).toMatchObject(expected);
        return source;
      },
      `${stack} has ${JSON.stringify(expected)}`,
      90_000,
    );

  const addRepository = async (name: string, files: Record<string, TestFile>, input: Fields = {}) => {
    const origin = await gitServer.createRepository(name);
    const firstCommit = await origin.commit(files);
    const { payload } = await perform('addRepository', {
      name,
      url: origin.url,
      intervalSeconds: 86_400,
      ...input,
    });
    const sendWebhook = async (): Promise<void> => {
      const response = await fetch(new URL(`/hooks/git/${payload.repository.id}`, system.server.url), {
        method: 'POST',
        headers: { 'x-gitlab-token': payload.webhookSecret },
      });
      expect(response.status).toBe(202);
    };
    /** The file of a stack is `NAME.yml`, unless its options have `paths`. */
    const tryFollow = (
      followed: Record<string, Fields>,
      extra: Fields = {},
      key?: string,
    ): Promise<PerformResult> => {
      const inputs = Object.entries(followed).map(([stack, fields]) => ({
        stack,
        paths: [`${stack}.yml`],
        resolveImage: 'NEVER',
        ...fields,
      }));
      return perform('followStack', { cluster, repository: name, stacks: inputs, ...extra }, key);
    };
    return {
      ...origin,
      firstCommit,
      sendWebhook,
      tryFollow,
      follow: async (...args: Parameters<typeof tryFollow>): Promise<PerformResult> => {
        const operation = await tryFollow(...args);
        expect(operation).toMatchObject({ failure: null, state: 'SUCCEEDED' });
        return operation;
      },
      push: async (changed: Record<string, TestFile>, commitOptions?: CommitOptions): Promise<string> => {
        const id = await origin.commit(changed, commitOptions);
        await sendWebhook();
        return id;
      },
      sync: (extra: Fields = {}, key?: string): Promise<PerformResult> =>
        perform('syncRepository', { cluster, repository: name, ...extra }, key),
    };
  };

  return {
    ...stacks,
    addRepository,
    readSource,
    waitForSource,
    waitForCommit: (stack: string, id: string): Promise<Fields> =>
      waitForSource(stack, { state: 'SYNCED', issue: null, runningCommit: { id } }),
    /** Lists the deployments of a stack, oldest first. */
    listDeployments: async (stack: string): Promise<Fields[]> => {
      const { operations } = await system.graphql(
        `query($stack: String) { operations(filter: { action: "deployStack", stack: $stack }, first: 100) {
          edges { node { state startedAt endedAt commit { id } failure { code } warnings { code message } } } } }`,
        { stack },
      );
      return operations.edges.map(({ node }: Fields) => node).reverse();
    },
    listTaskIds: async (name: string): Promise<string[]> =>
      (await stacks.listTasks(name)).map(({ ID }) => ID).sort(),
    listProblems: async (stack: string): Promise<Fields[]> => {
      const { problems } = await system.graphql(
        '{ problems { id kind severity stack what cause causedById nextStep { text command } } }',
      );
      return problems.filter((problem: Fields) => problem.stack === stack && problem.severity !== 'NOTE');
    },
    createKey: async (name: string, grant: Fields): Promise<{ id: string; key: string }> => {
      const { payload } = await perform('createApiKey', { name, grants: [grant] });
      return { id: payload.apiKey.id, key: payload.key };
    },
    query: async (key: string, document: string) =>
      (await postGraphQL(system.server.url, key, document, {})).body,
    stop: (): Promise<unknown> => Promise.all([system.stop(), gitServer.close()]),
  };
};
