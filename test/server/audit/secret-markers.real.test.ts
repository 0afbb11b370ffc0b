// Errors of a real engine that quote an environment value or a driver option. Simulated engines have none of these.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findRealEngineBlocker } from '../../../lab/machines.ts';
import { at } from '../../support/at.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { engines } from '../../support/engines.ts';
import { createMarkers, readAllFiles, readAsViewer } from '../../support/markers.ts';
import { createPerform, type PerformResult } from '../../support/perform.ts';
import { gracefulCommand } from '../../support/services.ts';
import { type System, startSystem } from '../../support/system.ts';

const { plant, findLeaks } = createMarkers();

const volume = (Options: object) => ({
  ContainerSpec: {
    Mounts: [
      { Type: 'volume', Target: '/data', VolumeOptions: { DriverConfig: { Name: 'local', Options } } },
    ],
  },
});

describe.skipIf(engines.kind !== 'real' || findRealEngineBlocker())('errors of a real engine', () => {
  let system: System;
  let cluster: string;
  let cursor: string;

  beforeAll(async () => {
    system = await startSystem({
      engines,
      hosts: 1,
      // A template in the options of a volume could name any host path.
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services:privileged,services:engine' }),
    });
    cluster = await system.formSwarm();
    await at(system.members, 0).host.importImage?.();
    ({ eventCursor: cursor } = await system.graphql('{ eventCursor }'));
  });
  afterAll(() => system?.stop());

  const create = (name: string, TaskTemplate: object, more: object = {}): Promise<PerformResult> =>
    createPerform(system.server.url, system.server.adminKey)('createService', {
      cluster,
      name,
      image: 'bb:1',
      spec: {
        TaskTemplate: {
          ...TaskTemplate,
          ContainerSpec: { Command: gracefulCommand, ...Object(TaskTemplate).ContainerSpec },
          RestartPolicy: { Condition: 'none' },
        },
      },
      ...more,
    });

  it('report that a template is invalid, without the value', async () => {
    const env = [{ name: 'PW', value: `${plant('before a template')}{{${plant('in a template')}}}` }];
    const options = {
      type: 'tmpfs',
      device: 'tmpfs',
      o: `size={{${plant('in the template of an option')}}}`,
    };
    const failures = [await create('env', {}, { env }), await create('option', volume(options))];
    expect(failures.map(({ failure }) => failure.message)).toEqual([
      expect.stringContaining('expanding env PW: the value contains an invalid {{ template }}'),
      expect.stringContaining('expanding map entry o: the value contains an invalid {{ template }}'),
    ]);
  });

  it('report why a task does not start, without the options of its drivers', async () => {
    const failures = await Promise.all([
      create('volume', volume({ type: 'tmpfs', device: 'tmpfs', o: `size=${plant('mount option')}` })),
      create('logs', { LogDriver: { Name: 'json-file', Options: { 'max-size': plant('log option') } } }),
    ]);
    const tasks = JSON.stringify(
      (await createEngineApi(at(system.members, 0).host).get('/tasks')).map(({ Status }: any) => Status.Err),
    );
    expect(findLeaks(new Map([['the engine', tasks]]))).toHaveLength(2);
    expect(failures.map(({ failure }) => failure.message)).toEqual([
      expect.stringContaining('data: [redacted]: invalid argument'),
      expect.stringMatching(/logging driver: .*\[redacted\]/),
    ]);
  });

  it('leave no value in a file or a response', async () => {
    expect(findLeaks(await readAsViewer(system, cluster, cursor))).toEqual([]);
    expect(findLeaks(await readAllFiles(system))).toEqual([]);
  });
});
