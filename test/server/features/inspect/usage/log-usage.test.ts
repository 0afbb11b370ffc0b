// Logs in `skep host df`, and `skep host prune --logs`.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { createService } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

describe('the logs on a disk, on simulated engines', () => {
  let system: System;
  let perform: Perform;
  const listContainers = async (): Promise<string[]> =>
    (
      await callDocker<{ Names: string[]; State: string }[]>(
        at(system.members, 0).host,
        'GET',
        '/containers/json?all=1',
      )
    )
      .map(({ Names, State }) => `${Names[0]?.split('.')[0]} ${State}`)
      .sort();

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 1 });
    perform = createPerform(system.server.url, system.server.adminKey);
    const cluster = await system.formSwarm();
    for (const [name, lines] of [
      ['noisy', 5_000],
      ['quiet', 1],
    ] as const) {
      await createService(at(system.members, 0).host, {
        name,
        command: ['sh', '-c', `seq ${lines}; sleep 86400`],
      });
      await until(async () => (await listContainers()).includes(`/${name} running`), `${name} runs`);
      await perform('updateService', { cluster, service: name, forceUpdate: true });
    }
  });
  afterAll(() => system?.stop());

  it('lists them by service, the largest first', async () => {
    const { out, err } = await createAdminCli(system)(`host df ${at(system.members, 0).host.hostname}`);
    const [, size, reclaimable] = /^noisy +2 +(\d+) KiB +(\d+) KiB +no\nquiet +2 +140 B/m.exec(out) ?? [];
    // A line has 75 bytes in the file.
    expect(Math.abs(Number(size) / ((10_000 * 75) / 1_024) - 1), out).toBeLessThan(0.1);
    expect(Math.abs(Number(size) - 2 * Number(reclaimable))).toBeLessThanOrEqual(10);
    expect(err).toContain('--log-opt max-size=10m');
  });

  it('removes only the ended tasks of the named service', async () => {
    const hosts = [at(system.members, 0).hostId];
    const { disk } = at(system.machines.world?.engines() ?? [], 0);
    disk.cacheBytes = 1_000;
    expect((await perform('pruneHosts', { hosts, logs: ['nosy'] })).failure.code).toBe('NOT_FOUND');
    await expect(perform('pruneHosts', { hosts, logs: ['noisy'], allImages: true })).rejects.toThrow(
      /BAD_USER_INPUT/,
    );
    for (let run = 0; run < 2; run += 1)
      expect((await perform('pruneHosts', { hosts, logs: ['noisy'] })).state).toBe('SUCCEEDED');
    expect(await listContainers()).toEqual(['/noisy running', '/quiet exited', '/quiet running']);
    expect(disk.cacheBytes).toBe(1_000);
  });
});
