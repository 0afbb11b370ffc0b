// `skep import portainer` against a stand-in for Portainer, for stacks that have a file.
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openCertificate } from '../../server/api/certificate.ts';
import { parseVariablesFile } from '../../stack-file/variables-file.ts';
import {
  deployWithoutSkep,
  portainerTokens,
  type StandInStack,
  startPortainer,
} from '../support/portainer.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { type StackSystem, service, startStackSystem } from '../support/stack-system.ts';

let stacks: StackSystem;
let skep: CliRunner;
let swarmId: string;
beforeAll(async () => {
  stacks = await startStackSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
  });
  skep = createAdminCli(stacks.system);
  swarmId = (await stacks.engine.get('/swarm')).ID;
});
afterAll(() => stacks?.system.stop());

const toFile = (web: object, rest: object = {}): string => JSON.stringify({ services: { web }, ...rest });
const runImport = (args: string, token = portainerTokens.admin) =>
  skep(`import portainer ${args}`, { input: token });
const listRows = (out: string): string[] =>
  JSON.parse(out).map(({ action, stack, note }: Record<string, string>) =>
    `${action} ${stack} ${note}`.trim(),
  );
const readServices = async () =>
  (await stacks.engine.get('/services')).map(({ ID, Version, Spec }: Record<string, unknown>) => ({
    ID,
    Version,
    Spec,
  }));
const listDeployments = async (stack: string) =>
  (await stacks.listVersions(stack)).filter((version) => version.includes('DEPLOY'));

it('imports running stacks without a write to the engine, skips the others, and can run twice', async () => {
  const password = 'p$a"s\\s \'#\nword';
  const shop: StandInStack = {
    Name: 'shop',
    content: toFile(service('$TAG', { volumes: ['./data:/data'] }), {
      secrets: { key: { file: 'key.txt' } },
    }),
    Env: [
      { name: 'TAG', value: 'overridden' },
      { name: 'TAG', value: password },
    ],
    ResourceControl: { TeamAccesses: [{ TeamId: 1 }], UserAccesses: [{ UserId: 2 }, { UserId: 9 }] },
  };
  const edited = { Name: 'edited', content: toFile(service('in-portainer')) };
  await deployWithoutSkep(stacks.host, shop, {
    folder: '/data/compose/1',
    variables: { TAG: password },
    files: { '/data/compose/1/key.txt': 'k' },
  });
  await deployWithoutSkep(stacks.host, { ...edited, content: toFile(service('in-docker')) });
  const content = toFile(service('1'));
  const { url } = await startPortainer(swarmId, [
    shop,
    edited,
    {
      Name: 'stopped',
      content,
      Status: 2,
      Env: [
        { name: 'TAG', value: password },
        { name: 'odd name', value: 'x' },
      ],
    },
    { Name: 'removed', content },
    { Name: 'lost' },
    { Name: 'split', content, AdditionalFiles: ['production.yml'] },
    { Name: 'with-env', content: toFile(service('1', { env_file: 'stack.env' })) },
    { Name: '../compose', content, Type: 2, SwarmId: '' },
    { Name: 'shop', content, SwarmId: 'other' },
  ]);
  const before = await readServices();
  const folder = join(stacks.system.dir, 'saved');
  const expectedRows = (shopRow: string, stoppedRow: string) => [
    'ignore ../compose a Compose stack',
    'skip edited it would update service edited_web (Env.V)',
    'skip lost Portainer reports: Unable to retrieve Compose file from disk.',
    'skip removed it would create network removed_default, create service removed_web',
    shopRow,
    'ignore shop a stack of the swarm other',
    'skip split Portainer’s API does not return its other files: production.yml',
    stoppedRow,
    expect.stringMatching(/^skip with-env .*stack\.env/),
  ];

  const dryRun = await runImport(`${url}/#!/home --dry-run --format json`);
  expect(listRows(dryRun.out)).toEqual(
    expectedRows('import shop', 'skip stopped stopped; save its file with --output-dir'),
  );
  expect(dryRun.code).toBe(7);
  expect(JSON.parse(dryRun.out)[4].access).toEqual(['team shop', 'deploy']);
  expect(await listDeployments('shop')).toEqual([]);

  const savedRow = `save stopped stopped; its file is in ${folder}/stopped-3`;
  for (const shopRow of ['import shop', 'keep shop Skep has its file already']) {
    const { code, out, err } = await runImport(`${url}/api --output-dir ${folder} --format json`);
    expect(listRows(out)).toEqual(expectedRows(shopRow, savedRow));
    expect(code).toBe(1);
    expect(out + err).not.toMatch(/word|in-portainer|in-docker/);
    expect(await listDeployments('shop')).toEqual([expect.stringContaining('SUCCEEDED')]);
  }
  expect(await readServices()).toEqual(before);

  const number = Number.parseInt((await listDeployments('shop')).join(), 10);
  const { versionContent } = await stacks.system.graphql(
    'query($cluster: ID!, $number: Int!) { versionContent(cluster: $cluster, kind: STACK, name: "shop", number: $number) { files { content } variables { name value } } }',
    { cluster: stacks.cluster, number },
  );
  expect(versionContent).toEqual({
    files: [{ content: shop.content }],
    variables: [{ name: 'TAG', value: password }],
  });
  const variablesPath = join(folder, 'stopped-3/variables.env');
  const saved = parseVariablesFile({ name: '', text: readFileSync(variablesPath, 'utf8') }, () => null);
  expect(saved).toEqual({ variables: new Map([['TAG', password]]), warnings: [] });
  expect(statSync(variablesPath).mode & 0o777).toBe(0o600);
  expect(readFileSync(join(folder, 'stopped-3/stack.yml'), 'utf8')).toBe(content);
  expect(existsSync(join(folder, '___compose-8/stack.yml'))).toBe(true);
  expect(existsSync(join(folder, 'lost-5/variables.env'))).toBe(true);

  writeFileSync(variablesPath, 'TAG=edited');
  expect(listRows((await runImport(`${url} --output-dir ${folder} --format json`)).out)).toContain(
    `${savedRow}.2`,
  );
  expect(readFileSync(variablesPath, 'utf8')).toBe('TAG=edited');
});

it('needs an administrator’s token, and sends it only to a trusted certificate', async () => {
  const certificate = await openCertificate({ kind: 'self-signed' }, stacks.system.dir, ['127.0.0.1']);
  const path = join(stacks.system.dir, 'portainer.pem');
  writeFileSync(path, certificate?.cert ?? '');
  const { url, requests } = await startPortainer('other', [{ Name: 'shop' }], certificate ?? undefined);
  expect(await runImport(url)).toMatchObject({ code: 6, err: expect.stringContaining('--pin cert.pem') });
  expect(requests).toEqual([]);
  expect(await runImport(`${url} --pin ${path}`, 'ptr_wrong')).toMatchObject({
    code: 5,
    err: expect.stringContaining('does not accept the token'),
  });
  expect(await runImport(`${url} --ca-file ${path}`, portainerTokens.user)).toMatchObject({
    code: 5,
    out: '',
    err: expect.stringContaining('as an administrator'),
  });
  expect(await runImport(`${url} --ca-file ${path}`, portainerTokens.session)).toMatchObject({
    code: 1,
    err: expect.stringContaining('Portainer has no stack of the cluster'),
  });
});

it('names an address that is not Portainer', async () => {
  expect(await runImport(new URL(stacks.system.server.url).origin)).toMatchObject({
    code: 1,
    err: expect.stringContaining('does not respond like Portainer'),
  });
});
