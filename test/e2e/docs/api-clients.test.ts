// Checks the tables of docs/api/clients.md against the installed packages and against a server.
import { readFileSync } from 'node:fs';
import { buildSchema, getNamedType, isLeafType, isNonNullType, isRequiredArgument } from 'graphql';
import { expect, it, onTestFinished } from 'vitest';
import { postGraphQL } from '../../../lab/client.ts';
import { at } from '../../support/at.ts';
import { createPerform } from '../../support/perform.ts';
import { startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const page = read('docs/api/clients.md');

it('lists the versions of the clients that the tests run', () => {
  const rows = [...page.matchAll(/^\| [^|]+ \| `([^`]+)` \| ([\d.]+) \|$/gm)];
  const listed = Object.fromEntries(rows.map(([, name, version]) => [name, version]));
  const names = [
    '@apollo/client',
    '@urql/core',
    '@urql/exchange-graphcache',
    'relay-runtime',
    'relay-compiler',
    'graphql-ws',
    'graphql-sse',
  ];
  const readVersion = (name: string): string =>
    JSON.parse(read(`node_modules/${name}/package.json`)).version.replace(/\.\d+$/, '');
  const gql = /'gql=([\d.]+)'/.exec(read('test/e2e/docs/python-gql.long.test.ts'))?.[1];
  expect(listed).toEqual({ ...Object.fromEntries(names.map((name) => [name, readVersion(name)])), gql });
});

it('lists the root fields that fail as a whole', async () => {
  const system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 1 });
  onTestFinished(() => system.stop());
  await system.formSwarm();
  const { url, adminKey } = system.server;
  const { payload } = await createPerform(url, adminKey)('createApiKey', { name: 'viewer', role: 'VIEWER' });
  const fields = Object.values(buildSchema(read('schema.graphql')).getQueryType()?.getFields() ?? {}).filter(
    ({ type }) => isNonNullType(type),
  );
  const listFailing = async (key: string): Promise<string[]> => {
    const failing = [];
    for (const { name, type, args } of fields) {
      // A field that rejects the empty value counts as working.
      const required = args.filter(isRequiredArgument).map((arg) => `${arg.name}: ""`);
      const selection = `${name}${required.length > 0 ? `(${required})` : ''} ${isLeafType(getNamedType(type)) ? '' : '{ __typename }'}`;
      const { body } = await postGraphQL(url, key, `{ serverVersion ${selection} }`);
      if (body.data === null && body.errors?.[0]?.extensions?.code !== 'BAD_USER_INPUT') failing.push(name);
    }
    return failing.sort();
  };
  const readRow = (title: string) =>
    page
      .split('\n')
      .find((line) => line.startsWith(`| ${title}`))
      ?.match(/(?<=`)\w+(?=`)/g);

  expect(await listFailing(adminKey)).toEqual([]);
  expect(await listFailing(payload.key)).toEqual(readRow('A viewer lacks'));
  await at(system.members, 0).host.stop();
  await until(
    async () => expect(await listFailing(adminKey)).toEqual(readRow('No manager')) ?? true,
    'the list matches',
  );
});
