// A service with host access requires the permission of both the agent and the caller. Environment values are
// never recorded.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { startOperation, waitForAgents, waitForOperation } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createService, gracefulCommand } from '../../../support/services.ts';
import { type System, startSystem } from '../../../support/system.ts';

const allow = 'reads,secrets,membership,nodes,services:privileged';

describe(`services with host access, on ${enginesLabel}`, () => {
  let system: System;
  let admin: Perform;
  let privileged: Perform;
  let controller: Perform;
  let viewer: string;
  let cluster: string;

  beforeAll(async () => {
    system = await startSystem({
      processes: 'server',
      engines,
      hosts: 1,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: allow }),
    });
    const first = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
    await at(system.members, 0).host.importImage?.();
    const key = async (name: string, role: string, permissions: string[]): Promise<string> =>
      (await first('createApiKey', { name, role, permissions })).payload.key;
    admin = createPerform(system.server.url, await key('plain', 'ADMIN', []));
    privileged = createPerform(system.server.url, await key('may', 'ADMIN', ['service:privileged']));
    controller = createPerform(
      system.server.url,
      await key('controls', 'ADMIN', ['service:privileged', 'service:engine']),
    );
    viewer = await key('viewer', 'VIEWER', []);
  });
  afterAll(() => system?.stop());

  const base = { image: 'bb:1', command: gracefulCommand, endpointMode: 'DNSRR' };
  const bind = (source: string) => ({ mounts: [{ type: 'BIND', source, target: '/mnt' }] });

  it.each([
    ['a bind mount', bind('/srv')],
    ['capabilities', { capabilitiesAdd: ['NET_ADMIN'] }],
    ['the host’s network', { networks: ['host'] }],
  ])('%s needs a permission that no role holds', async (_, overrides) => {
    const input = { cluster, name: 'reaches', ...base, ...overrides };
    expect(await admin('createService', input)).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'FORBIDDEN', message: expect.stringContaining('service:privileged') },
    });
    expect(await privileged('createService', { ...input, dryRun: true })).toMatchObject({
      state: 'SUCCEEDED',
    });
  });

  it.each(['/', '/run', '/var/run/docker.sock', '/srv/../var//lib/docker/', '/proc/1/root'])(
    '%s needs a permission of its own, and an agent that allows it',
    async (source) => {
      const input = { cluster, name: 'never', ...base, ...bind(source) };
      expect(await privileged('createService', input)).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'FORBIDDEN', message: expect.stringContaining('service:engine') },
      });
      const created = await controller('createService', input);
      expect(created).toMatchObject({ state: 'REFUSED', failure: { code: 'NOT_ALLOWED' } });
      expect(`${created.failure.message} ${created.failure.hint}`).toContain('services:engine');
    },
  );

  it('the agent also refuses its own state folder', async () => {
    const { stateDir } = at(system.members, 0).agent;
    for (const source of [stateDir, join(stateDir, '..')]) {
      const created = await privileged('createService', { cluster, name: 'never', ...base, ...bind(source) });
      expect(created).toMatchObject({ state: 'FAILED', failure: { code: 'NOT_ALLOWED' } });
    }
    expect(await createEngineApi(at(system.members, 0).host).get('/services')).toEqual([]);
  });

  it('a permitted caller can create it, and it is flagged; others cannot change its image', async () => {
    const created = await privileged('createService', { cluster, name: 'reaches', ...base, ...bind('/srv') });
    expect(created).toMatchObject({ state: 'SUCCEEDED' });
    const { service } = await system.graphql(
      'query($cluster: ID!) { service(id: "reaches", cluster: $cluster) { privileged mounts { type source target readOnly } } }',
      { cluster },
    );
    expect(service).toEqual({
      privileged: ['a bind mount of /srv'],
      mounts: [{ type: 'BIND', source: '/srv', target: '/mnt', readOnly: false }],
    });
    const update = { cluster, service: 'reaches', args: ['x'] };
    expect(await admin('updateService', update)).toMatchObject({ failure: { code: 'FORBIDDEN' } });
    expect(
      await admin('scaleService', { cluster, services: [{ service: 'reaches', replicas: 0 }] }),
    ).toMatchObject({
      state: 'SUCCEEDED',
    });
  });

  it('no caller can change the image of a service that the Docker CLI gave the engine’s socket', async () => {
    const mounts = [{ Type: 'bind', Source: '/var/run/docker.sock', Target: '/var/run/docker.sock' }];
    await createService(at(system.members, 0).host, {
      name: 'portal',
      replicas: 0,
      container: { Mounts: mounts },
    });
    const updated = await privileged('updateService', { cluster, service: 'portal', image: 'bb:2' });
    expect(updated).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'FORBIDDEN', message: expect.stringContaining('service:engine') },
    });
  });

  it('an environment is never written to Skep’s disks, and is returned to callers who may write services', async () => {
    const value = 'correct-horse-battery';
    const created = await admin('createService', {
      cluster,
      name: 'secret',
      ...base,
      env: [{ name: 'PASS', value }],
    });
    expect(created).toMatchObject({ state: 'SUCCEEDED' });
    const query = 'query($cluster: ID!) { service(id: "secret", cluster: $cluster) { env { name value } } }';
    expect((await system.graphql(query, { cluster })).service.env).toEqual([{ name: 'PASS', value }]);
    expect((await system.as(viewer)(query, { cluster })).service.env).toEqual([
      { name: 'PASS', value: null },
    ]);
    // The server is killed while it waits: another value, and a deadline that is far away.
    const stuck = {
      cluster,
      name: 'stuck',
      ...base,
      constraints: ['node.role == worker'],
      env: [{ name: 'PASS', value }],
    };
    const { id } = await startOperation(system.graphql, 'createService', { ...stuck, deadlineSeconds: 20 });
    await system.server.kill9();
    await system.server.start();
    await waitForAgents(system.graphql);
    const failure = (await waitForOperation(system.graphql, id)).failure.code;
    expect(['NOT_CONVERGED', 'INTERRUPTED']).toContain(failure);
    const ours = readdirSync(system.dir, { recursive: true, encoding: 'utf8' })
      .map((name) => join(system.dir, name))
      .filter((path) => /(?:\.db(?:-wal)?|\.jsonl|\.log)$/.test(path) && statSync(path).isFile());
    expect(ours.length).toBeGreaterThan(3);
    expect(ours.filter((path) => readFileSync(path).includes(value) && !path.includes('dockerd'))).toEqual(
      [],
    );
  });
});
