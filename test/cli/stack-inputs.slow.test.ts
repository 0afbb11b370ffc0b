// Deployments from another folder, and the options that fleet commands share with `stack deploy`.
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';

let system: System;
let skep: CliRunner;
beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 1,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
  });
  await system.formSwarm();
  skep = createAdminCli(system);
});
afterAll(() => system?.stop());

const write = (name: string, text: string): string => {
  const path = join(system.dir, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
};
const inspect = (path: string) => createEngineApi(at(system.members, 0).host).get(path);
const readContainer = async (service: string) =>
  (await inspect(`/services/${service}`)).Spec.TaskTemplate.ContainerSpec;

it('warns when a relative bind mount moves, and --host-folder keeps it', async () => {
  const checkOut = (folder: string): string => {
    write(`${folder}/app.env`, `FROM=${folder}`);
    write(`${folder}/app/app.conf`, folder);
    const web = '{image: bb:1, env_file: ../app.env, volumes: ["./data:/data"], deploy: {replicas: 0}}';
    return write(`${folder}/app/stack.yml`, `services: {web: ${web}}\nconfigs: {c: {file: app.conf}}`);
  };
  expect(await skep(`stack deploy -c ${checkOut('a')} shop`)).toMatchObject({ code: 0 });
  const [file, source] = [checkOut('b'), `${system.dir}/a/app/data`];
  const { err } = await skep(`stack deploy -c ${file} shop --dry-run`);
  expect(err).toContain(`moves from ${source} to ${system.dir}/b/app/data`);

  const flag = /--host-folder \S+/.exec(err)?.[0];
  const deployed = await skep(`stack deploy -c ${file} shop ${flag}`);
  expect(deployed).toMatchObject({ code: 0, err: expect.not.stringContaining('moves from') });
  expect(await readContainer('shop_web')).toMatchObject({ Env: ['FROM=b'], Mounts: [{ Source: source }] });
  expect(atob((await inspect('/configs/shop_c-v2')).Spec.Data)).toBe('b');
  expect((await skep(`stack config -c ${file} ${flag}`)).out).toContain(`source: ${source}`);
  expect((await skep(`stack config -c ${file} --host-folder srv`)).err).toContain('absolute path');
});

it('applies a fleet document with a variables file, a host folder and unresolved images', async () => {
  write('fleet/blog.yml', 'services: {web: {image: "bb:$TAG", volumes: ["./d:/d"], deploy: {replicas: 0}}}');
  const { hostname } = at(system.members, 0).host;
  const document = write(
    'fleet/fleet.yml',
    `skepFleet: 1\ncluster: test\nnodes: [{host: ${hostname}, role: manager}]\nstacks: [{name: blog, files: [blog.yml], hostFolder: /srv/blog}]`,
  );
  const args = `${document} --variables-file ${write('fleet/.env', 'TAG=unpublished')}`;
  expect(await skep(`fleet apply ${args} --resolve-image never --with-registry-auth`)).toMatchObject({
    code: 0,
  });
  expect(await readContainer('blog_web')).toMatchObject({
    Image: 'bb:unpublished',
    Mounts: [{ Source: '/srv/blog/d' }],
  });
  expect(await skep(`fleet plan ${args}`)).toMatchObject({ code: 0 });
  expect((await skep('fleet plan - --variables-file -', { input: 'stacks: []' })).err).toContain(
    'Only one file',
  );
});

it('keeps a linked working folder in bind sources as docker does, but moves no existing mount', async () => {
  const [real, link] = [realpathSync(skep.env.HOME ?? ''), join(system.dir, 'current')];
  symlinkSync(real, link);
  writeFileSync(
    `${real}/s.yml`,
    'services: {web: {image: bb:1, volumes: ["./d:/d"], deploy: {replicas: 0}}}',
  );
  const inLink = { env: { PWD: link } };
  expect((await skep('stack config -c s.yml', inLink)).out).toContain(`source: ${link}/d`);
  await skep('stack deploy -c s.yml linked', inLink);
  expect(await readContainer('linked_web')).toMatchObject({ Mounts: [{ Source: `${link}/d` }] });

  await skep('stack deploy -c s.yml real', { env: { PWD: system.dir } });
  expect(await skep('stack deploy -c s.yml real', inLink)).toMatchObject({
    code: 0,
    err: expect.stringContaining(`stay in ${real}`),
  });
  expect(await readContainer('real_web')).toMatchObject({ Mounts: [{ Source: `${real}/d` }] });
  expect((await skep(`stack deploy -c s.yml real --dry-run --host-folder ${link}`, inLink)).err).toContain(
    `moves from ${real}/d to ${link}/d`,
  );

  const { hostname } = at(system.members, 0).host;
  const input = `skepFleet: 1\ncluster: test\nnodes: [{host: ${hostname}, role: manager}]\nstacks: [{name: linked, files: [s.yml]}, {name: real, files: [s.yml]}]`;
  expect(await skep('fleet plan -', { ...inLink, input })).toMatchObject({ code: 0 });
});

it('warns when a secret is created or rotated from a SOPS file', async () => {
  for (const command of ['create', 'rotate']) {
    const input = `mac: ENC[AES256_GCM,data:${command},iv:aXY=,tag:dGFn,type:str]`;
    expect(await skep(`secret ${command} token -`, { input })).toMatchObject({
      code: 0,
      err: expect.stringContaining('is encrypted with SOPS'),
    });
  }
});
