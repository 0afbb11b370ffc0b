// Applying a document again succeeds only if the rollout that failed has finished. Only real engines
// pause an update halfway.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findRealEngineBlocker } from '../../../../../lab/machines.ts';
import { at } from '../../../../support/at.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { engines } from '../../../../support/engines.ts';
import { createPerform } from '../../../../support/perform.ts';
import { gracefulCommand } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

let system: System;
beforeAll(async () => {
  system = await startSystem({
    engines: engines.kind === 'real' ? engines : { kind: 'real', version: 'newest' },
    hosts: 1,
  });
  await at(system.members, 0).host.importImage?.();
  await system.formSwarm();
});
afterAll(() => system?.stop());

const apply = (entries: object, stacks: object[] = []) => {
  const nodes = [{ host: at(system.members, 0).host.hostname, role: 'manager' }];
  const document = JSON.stringify({ skepFleet: 1, cluster: 'test', nodes, ...entries });
  return createPerform(system.server.url, system.server.adminKey)('applyFleet', { document, stacks });
};

const applyStack = (name: string, image: string) => {
  const deploy = {
    replicas: 3,
    update_config: { monitor: '2s', delay: '1s' },
    restart_policy: { delay: '1s' },
  };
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
        replicas: 3,
        updateConfig: { monitorSeconds: 2, delaySeconds: 1 },
        restartPolicy: { delaySeconds: 1 },
      },
    ],
  });

describe.skipIf(findRealEngineBlocker() !== null).each([
  ['stack', applyStack],
  ['service', applyService],
])('a %s', (kind, applyImage) => {
  const readVersion = async (name: string): Promise<number> =>
    (await createEngineApi(at(system.members, 0).host).get(`/services/${name}_web`)).Version.Index;

  it('whose update is paused is continued once the cause is fixed', async () => {
    const engine = createEngineApi(at(system.members, 0).host);
    const listImages = async (): Promise<string[]> =>
      (await engine.get(`/tasks?filters=${encodeURIComponent(JSON.stringify({ service: [`${kind}_web`] }))}`))
        .filter((task: any) => task.Status.State === 'running')
        .map((task: any) => task.Spec.ContainerSpec.Image);
    const image = `bb:${kind}`;
    expect(await applyImage(kind, 'bb:1')).toMatchObject({ state: 'SUCCEEDED' });
    expect((await applyImage(kind, image)).failure?.message).toContain('is paused');
    expect(await listImages()).toContain('bb:1');
    await engine.post(`/images/bb:1/tag?repo=bb&tag=${kind}`);
    // Docker ignores the same spec until the paused updater has finished its slot and its delay.
    await until(
      async () =>
        (await engine.get('/tasks')).some(
          ({ Spec, Status }: any) =>
            Spec.ContainerSpec.Image === image &&
            Status.State === 'running' &&
            Date.now() - Date.parse(Status.Timestamp) > 3_000,
        ),
      'the first slot runs the new image',
    );
    expect(await applyImage(kind, image)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(await listImages()).toEqual([image, image, image]);
    expect(await applyImage(kind, image)).toMatchObject({ state: 'SUCCEEDED', targets: [] });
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
