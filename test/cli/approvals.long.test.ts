// `skep stack approve`, `approvals` and `revoke`, and the offer of `skep cluster adopt`, on SIMULATED engines.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { createEngineApi, type EngineApi } from '../support/engine-api.ts';
import { type CliRunner, createCliRunner } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { answerIfAsked, runInTerminal } from '../support/terminal.ts';
import { readAuditRecords } from '../support/transcript.ts';
import { until } from '../support/until.ts';

let system: System;
let engine: EngineApi;
let skep: CliRunner;

const socket = '/var/run/docker.sock';
const run = async (line: string): Promise<string> => {
  const { code, out, err } = await skep(line);
  expect(code, out + err).toBe(0);
  return out + err;
};
const listApprovals = async (): Promise<string[]> => {
  const { stackApprovals } = await system.graphql(
    '{ stackApprovals { stack description grantees { name } } }',
  );
  return stackApprovals
    .map(({ stack, description, grantees }: any) =>
      [`${stack}: ${description}`, ...(grantees ?? []).map(({ name }: any) => name)].join(' for '),
    )
    .sort();
};
const createService = async (name: string, path: string): Promise<void> => {
  const response = await engine.post('/services/create', {
    Name: name,
    Labels: { 'com.docker.stack.namespace': name.split('_')[0] },
    TaskTemplate: {
      ContainerSpec: { Image: 'bb:1', Mounts: [{ Type: 'bind', Source: path, Target: '/mnt' }] },
      Networks: [{ Target: 'public' }],
    },
  });
  expect(response.status, response.text).toBe(201);
};
const running = ['proxy: network public', 'shop: host path /srv/shop (writable)', 'shop: network public'];

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 1 });
  const { host } = at(system.members, 0);
  engine = createEngineApi(host);
  await engine.post('/swarm/init', { ListenAddr: '0.0.0.0:2377', AdvertiseAddr: host.address });
  await engine.post('/networks/create', { Name: 'public', Driver: 'overlay' });
  await createService('proxy_nginx', socket);
  await createService('shop_web', '/srv/shop');
  skep = createCliRunner(system.dir, {});
  await skep(`context create main --server ${system.server.url}`, { input: system.server.adminKey });
  await until(async () => (await skep('service ls')).out.includes('shop_web'), 'the services are found');
  await run('key create proxy-ci --role operator --for-stack proxy');
});
afterAll(() => system?.stop());

it('approves nothing in an adoption that is a dry run, has only --yes, or is declined', async () => {
  expect(await run('cluster adopt --approve --dry-run')).toMatch(
    /^approve +shop +network public +shop_web$/m,
  );
  expect(await run('cluster adopt --yes')).toContain('need approvals to deploy proxy, shop');
  expect(await answerIfAsked(runInTerminal(skep, 'cluster adopt --yes'), 'y\r')).toMatchObject({
    wasAsked: false,
  });
  expect(await answerIfAsked(runInTerminal(skep, 'cluster adopt'), '\r')).toMatchObject({
    code: 0,
    wasAsked: true,
  });
  expect(await listApprovals()).toEqual([]);
});

it('approves the running stacks after the question of an adoption, without root', async () => {
  const { code, output } = await answerIfAsked(runInTerminal(skep, 'cluster adopt'), 'y\r');
  expect(code, output).toBe(0);
  expect(output).toMatch(/skip +proxy +host path \S+docker.sock .*amounts to root/);
  expect(await listApprovals()).toEqual(running);
});

it('lists and revokes approvals, and audits both changes', async () => {
  expect(await run('stack approvals shop')).toMatch(
    /^shop +host path \/srv\/shop \(writable\) +all who deploy it/m,
  );
  expect(await skep('stack revoke shop /srv/other')).toMatchObject({ code: 1 });
  expect(await skep('stack revoke shop')).toMatchObject({ code: 2 });
  expect(await run('stack revoke shop /srv/shop/ --reason moved')).toBe(
    'Revoked host path /srv/shop (writable).\n',
  );
  await run('stack revoke proxy --all');
  expect(await listApprovals()).toEqual(['shop: network public']);
  const records = await readAuditRecords(system.graphql, { phase: ['OUTCOME'] });
  const getText = (action: string) => JSON.stringify(records.filter((record) => record.action === action));
  expect(getText('approveStack')).toContain('"new":"host path /srv/shop (writable)"');
  expect(getText('revokeStackApprovals')).toContain('"old":"host path /srv/shop (writable)"');
});

it('approves the running stacks with --approve, and keeps standard output for the name', async () => {
  const { code, out, err } = await skep('cluster adopt --approve --name production');
  expect([code, out], err).toEqual([0, 'production\n']);
  expect(err).toContain(`skep stack approve proxy --root ${socket} --for KEY_OR_USER`);
  expect(await listApprovals()).toEqual(running);
});

it('approves root only by name, and for someone', async () => {
  expect(await skep('stack approve proxy --yes')).toMatchObject({
    code: 3,
    err: expect.stringContaining(`Not approved: host path ${socket} (writable)`),
  });
  for (const flags of [`--root ${socket}`, '--for proxy-ci', '--root /etc --for proxy-ci'])
    expect(await skep(`stack approve proxy --yes ${flags}`)).toMatchObject({ code: 2 });
  expect(await listApprovals()).toEqual(running);
  await run('stack approve proxy --yes --root /run/docker.sock --for proxy-ci');
  expect(await listApprovals()).toContain(`proxy: host path ${socket} (writable) for proxy-ci`);
  expect(await run('stack approve proxy')).toMatch(/only for proxy-ci\n.*proxy needs no new approval/s);
});

it('approves a file without its secrets, and reports what it left out', async () => {
  const file = join(system.dir, 'blog.yml');
  const volumes = ['./data:/data:ro', '/etc:/host', '/srv/{{.Task.Slot}}:/slot'];
  const web = { image: 'bb:1', env_file: 'missing.env', secrets: ['token'], cap_add: ['NET_ADMIN'], volumes };
  writeFileSync(file, JSON.stringify({ services: { web }, secrets: { token: { file: 'missing.txt' } } }));
  const line = `stack approve blog -c ${file} --host-folder /srv/blog`;
  expect(await skep('stack approve blog')).toMatchObject({
    code: 1,
    err: expect.stringContaining('-c stack.yml'),
  });
  expect(await skep(line)).toMatchObject({ code: 2, err: expect.stringContaining('Add --yes') });
  expect(await answerIfAsked(runInTerminal(skep, line), '\r')).toMatchObject({ code: 3, wasAsked: true });
  await skep(`${line} --dry-run`);
  expect((await listApprovals()).join()).not.toContain('blog');
  const { code, out } = await skep(`${line} --yes --format json`);
  expect(code).toBe(1);
  expect(
    JSON.parse(out)
      .requirements.map(({ action }: any) => action)
      .sort(),
  ).toEqual(['approve', 'approve', 'refuse', 'skip']);
  expect((await listApprovals()).filter((text) => text.startsWith('blog'))).toEqual([
    'blog: capability NET_ADMIN',
    'blog: host path /srv/blog/data (read-only)',
  ]);
});

it('approves the list that was shown, although the stack changed before the answer', async () => {
  await createService('wiki_web', '/srv/wiki');
  const terminal = runInTerminal(skep, 'stack approve wiki');
  await until(() => terminal.output().includes('[y/N]'), 'the question is asked');
  await createService('wiki_late', '/srv/late');
  expect(await answerIfAsked(terminal, 'y\r')).toMatchObject({ code: 0 });
  expect((await listApprovals()).filter((text) => text.startsWith('wiki'))).toEqual([
    'wiki: host path /srv/wiki (writable)',
    'wiki: network public',
  ]);
});

it('does not report the removal of a stack outside the grants as done', async () => {
  const keyFile = join(system.dir, 'wiki.key');
  await run(`key create wiki --grant operator:stack=wiki --output ${keyFile}`);
  expect((await skep(`--key-file ${keyFile} stack rm wiki`)).code).toBe(0);
  expect(await skep(`--key-file ${keyFile} stack rm shop`)).toMatchObject({
    code: 5,
    err: expect.stringContaining('Your grants do not include the stack shop'),
  });
});
