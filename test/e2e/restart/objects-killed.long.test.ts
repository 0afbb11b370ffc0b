// The server is killed while it creates a network, a secret or a config. The object is created at most once,
// and the reported outcome matches.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findCommandsStartedTwice } from '../../support/agent-journal.ts';
import { at } from '../../support/at.ts';
import { findAuditFaults } from '../../support/audit-log.ts';
import { createEngineApi, type EngineApi } from '../../support/engine-api.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { runKilledAtFailpoint } from '../../support/kill-at-failpoint.ts';
import { type System, startSystem } from '../../support/system.ts';

describe(`a server that is killed while it creates an object, on ${enginesLabel}`, () => {
  const env: NodeJS.ProcessEnv = {};
  let system: System;
  let cluster: string;
  let api: EngineApi;

  beforeAll(async () => {
    system = await startSystem({ processes: 'server', engines, hosts: 1, env });
    cluster = await system.formSwarm();
    api = createEngineApi(at(system.members, 0).host);
  });
  afterAll(() => system?.stop());

  const named = async (path: string, name: string): Promise<number> =>
    (await api.get(path)).filter((each: any) => (each.Name ?? each.Spec.Name) === name).length;

  const creations = [
    { mutation: 'createNetwork', path: '/networks', extra: {} },
    { mutation: 'createSecret', path: '/secrets', extra: { value: 'hush' } },
    { mutation: 'createConfig', path: '/configs', extra: { value: 'hush' } },
  ];

  it.each(creations)('$mutation: an in-flight result is recovered', async ({ mutation, path, extra }) => {
    const operation = await runKilledAtFailpoint(system, env, 'command.beforeResult', mutation, {
      cluster,
      name: 'found',
      ...extra,
    });
    expect(operation).toMatchObject({
      state: 'SUCCEEDED',
      targets: [{ name: 'found', state: 'SUCCEEDED' }],
    });
    expect(await named(path, 'found')).toBe(1);
  });

  it('createNetwork: an unsent command is sent', async () => {
    const operation = await runKilledAtFailpoint(system, env, 'command.beforeSend', 'createNetwork', {
      cluster,
      name: 'later',
    });
    expect(operation).toMatchObject({ state: 'SUCCEEDED' });
    expect(await named('/networks', 'later')).toBe(1);
  });

  it.each(creations.slice(1))(
    '$mutation: an unsent command cannot be sent, because no value is stored',
    async (each) => {
      const operation = await runKilledAtFailpoint(system, env, 'command.beforeSend', each.mutation, {
        cluster,
        name: 'later',
        ...each.extra,
      });
      expect(operation).toMatchObject({ state: 'FAILED', failure: { code: 'INTERRUPTED' } });
      expect(await named(each.path, 'later')).toBe(0);
    },
  );

  it('leaves a consistent audit log', async () => {
    expect(findCommandsStartedTwice(system.members)).toEqual([]);
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });
});
