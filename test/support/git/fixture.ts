// A system with one cluster, and the calls that tests of repositories share.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { readAudit } from '../audit-log.ts';
import { createPerform } from '../perform.ts';
import { startSystem } from '../system.ts';
import { until } from '../until.ts';

export type RepositoryFixture = Awaited<ReturnType<typeof startRepositoryFixture>>;

const repositoryFields = `id name url branch intervalSeconds username hasPassword hasCaCertificate variableNames
  deployKey hostKeys { key type fingerprint } webhookUrl head { id subject author } fetchedAt fetchFailure { kind message }`;

export const startRepositoryFixture = async (options: Partial<Parameters<typeof startSystem>[0]> = {}) => {
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 1,
    ...options,
  });
  const cluster = await system.formSwarm();
  const perform = createPerform(system.server.url, system.server.adminKey);
  const dataDir = join(system.dir, 'data');
  const show = async (name: string) =>
    (await system.graphql(`{ repositories { ${repositoryFields} } }`)).repositories.find(
      (repository: { name: string }) => repository.name === name,
    );
  return {
    system,
    cluster,
    perform,
    dataDir,
    show,
    /** Unless the input has an interval, only a request causes a fetch. */
    add: (name: string, url: string, input: object = {}) =>
      perform('addRepository', { name, url, intervalSeconds: 86_400, ...input }),
    update: (repository: string, input: object = {}) => perform('updateRepository', { repository, ...input }),
    waitForHead: (name: string, id: string) =>
      until(async () => (await show(name)).head?.id === id, `${name} has fetched ${id}`),
    waitForFailure: (name: string, kind: string) =>
      until(async () => {
        const { fetchFailure } = await show(name);
        if (fetchFailure?.kind !== kind) throw new Error(JSON.stringify(fetchFailure));
        return fetchFailure.message as string;
      }, `${name} fails with ${kind}`),
    /** Returns the server's log, its data folder, and what the API reports about operations, as one text. */
    readStoredText: async (): Promise<string> => {
      const files = await until(() => {
        const names = readdirSync(dataDir, { recursive: true, encoding: 'utf8' });
        // While git runs, its private folder has the deploy key for ssh.
        if (names.some((name) => basename(name).startsWith('run-'))) return null;
        return [system.server.logPath, ...names.map((name) => join(dataDir, name))]
          .filter((path) => statSync(path).isFile())
          .map((path) => readFileSync(path, 'latin1'));
      }, 'no git command runs');
      const records = await system.graphql(
        `{ operations(first: 100) { edges { node { failure { message } warnings { message } } } }
           problems { what cause } repositories { ${repositoryFields} } }`,
      );
      return [JSON.stringify([records, await readAudit(system.graphql)]), ...files].join('\n');
    },
  };
};
