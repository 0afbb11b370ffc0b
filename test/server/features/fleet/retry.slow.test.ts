// Applying a document again succeeds only if the rollout that failed has finished.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { createPerform } from '../../../support/perform.ts';
import { gracefulCommand } from '../../../support/services.ts';
import { type System, startSystem } from '../../../support/system.ts';

let system: System;
beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '29.0', speed: 10 }, hosts: 1 });
  await system.formSwarm();
});
afterAll(() => system?.stop());

const apply = (entries: object, stacks: object[] = []) => {
  const nodes = [{ host: at(system.members, 0).host.hostname, role: 'manager' }];
  const document = JSON.stringify({ skepFleet: 1, cluster: 'test', nodes, ...entries });
  return createPerform(system.server.url, system.server.adminKey)('applyFleet', { document, stacks });
};

const applyStack = (name: string, image: string) => {
  const deploy = { replicas: 6, update_config: { monitor: '1s' }, restart_policy: { delay: '100ms' } };
  const content = JSON.stringify({ services: { web: { image, entrypoint: gracefulCommand, deploy } } });
  return apply({ stacks: [{ name, files: ['s.yml'] }] }, [
    { stack: name, files: [{ name: 's.yml', content }], resolveImage: 'NEVER' },
  ]);
};

const applyService = (name: string, image: string) =>
  apply({
    services: [
      {
        name: `${name}_web`,
        image,
        command: gracefulCommand,
        replicas: 6,
        updateConfig: { monitorSeconds: 1 },
      },
    ],
  });

describe.each([
  ['stack', applyStack],
  ['service', applyService],
])('a %s', (kind, applyImage) => {
  const readVersion = async (name: string): Promise<number> =>
    (await createEngineApi(at(system.members, 0).host).get(`/services/${name}_web`)).Version.Index;

  it('whose update is paused is written again', async () => {
    expect(await applyImage(kind, 'bb:1')).toMatchObject({ state: 'SUCCEEDED' });
    const paused = { state: 'FAILED', failure: { message: expect.stringContaining('is paused') } };
    expect(await applyImage(kind, 'nosuch:1')).toMatchObject(paused);
    const version = await readVersion(kind);
    expect(await applyImage(kind, 'nosuch:1')).toMatchObject(paused);
    expect(await readVersion(kind)).toBeGreaterThan(version);
    expect(await applyImage(kind, 'bb:1')).toMatchObject({ state: 'SUCCEEDED' });
    expect(await applyImage(kind, 'bb:1')).toMatchObject({ state: 'SUCCEEDED', targets: [] });
  });

  it('that never started fails each time, without another write', async () => {
    const name = `new-${kind}`;
    const failed = { state: 'FAILED', failure: { message: expect.stringContaining('nosuch') } };
    expect(await applyImage(name, 'nosuch:1')).toMatchObject(failed);
    const version = await readVersion(name);
    expect(await applyImage(name, 'nosuch:1')).toMatchObject(failed);
    expect(await applyImage(name, 'nosuch:1')).toMatchObject(failed);
    expect(await readVersion(name)).toBe(version);
  });
});
