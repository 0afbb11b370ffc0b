// What the dry run of a move says about its neighbours, its downtime and the target's disk.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createAdminCli } from '../../../../support/skep.ts';
import { getSimulatedEngine, writeVolume } from '../../../../support/volumes.ts';
import { type MoveSwarm, mountVolume, startMoveSwarm } from './fixture.ts';

describe('the dry run of a move, on SIMULATED engines', () => {
  const hostRoot = mkdtempSync(join(tmpdir(), 'skep-move-'));
  let swarm: MoveSwarm;
  beforeAll(async () => {
    mkdirSync(join(hostRoot, 'var/lib/docker/volumes'), { recursive: true });
    swarm = await startMoveSwarm({
      engines: { kind: 'simulated', version: '20.10', speed: 10 },
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services:privileged', SKEP_AGENT_HOST_ROOT: hostRoot }),
    });
  });
  afterAll(async () => {
    await swarm?.system.stop();
    rmSync(hostRoot, { recursive: true });
  });

  const startWithVolume = (name: string, container: object = {}, Constraints: string[] = []) => {
    writeVolume(swarm.source.host, name, { rows: '1' });
    return swarm.startService(name, {
      container: { Mounts: [mountVolume(name)], ...container },
      template: { Placement: { Constraints } },
    });
  };
  const preview = async (service: string) => {
    const { moveService } = await swarm.system.graphql(
      `mutation($input: MoveServiceInput!) { moveService(input: $input) {
        move { downtimeSeconds } warnings { code message subjects { name detail } }
      } }`,
      { input: { cluster: swarm.cluster, service, to: 'n3', dryRun: true, waitSeconds: 120 } },
    );
    return {
      downtimeSeconds: moveService.move.downtimeSeconds,
      findWarning: (code: string) => moveService.warnings.find((warning: any) => warning.code === code),
    };
  };

  it('names the pinned, tied and global services that could not restart', async () => {
    await startWithVolume('db');
    await swarm.startService('free', {});
    expect((await preview('db')).findWarning('RESTART_BLOCKED')).toBeUndefined();
    await startWithVolume('pinned');
    await swarm.perform('pinService', { service: 'pinned' });
    await swarm.startService(
      'tied',
      { template: { Placement: { Constraints: ['node.role==worker'] } } },
      swarm.target.host,
    );
    await swarm.perform('createService', { name: 'proxy', image: 'bb:1', mode: 'GLOBAL' });
    expect((await preview('db')).findWarning('RESTART_BLOCKED').subjects).toEqual([
      { name: 'pinned', detail: expect.stringContaining('on n2,') },
      { name: 'proxy', detail: expect.stringContaining('on n2 and n3,') },
      { name: 'tied', detail: expect.stringContaining('on n3,') },
    ]);
  });

  it('counts the pull of an image until the target has that digest', async () => {
    const digest = `sha256:${'a'.repeat(64)}`;
    const image = { tags: [], digests: [`bb@${digest}`], bytes: 900 * 2 ** 20 };
    getSimulatedEngine(swarm.source.host).disk.images.set('sha256:large', image);
    await startWithVolume('large', { Image: `bb:1@${digest}` });
    const { downtimeSeconds, findWarning } = await preview('large');
    expect(downtimeSeconds).toBeGreaterThanOrEqual(80);
    expect(findWarning('IMAGE_PULL').message).toMatch(
      new RegExp(`^n3 lacks an image.*900 MiB.*docker pull bb:1@${digest}$`),
    );
    getSimulatedEngine(swarm.target.host).disk.images.set('sha256:large', image);
    expect((await preview('large')).findWarning('IMAGE_PULL')).toBeUndefined();
  });

  it('counts the time in which the engine measures all its volumes', async () => {
    await startWithVolume('small');
    const engine = getSimulatedEngine(swarm.source.host);
    engine.fault({ match: 'GET /system/df', kind: 'delay', delayMs: 4_000 });
    onTestFinished(engine.clearFaults);
    expect((await preview('small')).downtimeSeconds).toBeGreaterThanOrEqual(24);
  });

  it('names all other constraints that the target does not meet, and replaces none of them', async () => {
    await startWithVolume('picky', {}, ['node.role==worker', 'node.hostname!=n1']);
    await startWithVolume('reader', { Mounts: [mountVolume('picky')] }, ['node.role==worker']);
    expect((await swarm.move('picky', { to: 'n1', replaceConstraints: true })).failure.message).toContain(
      'n1 does not meet the constraints node.role==worker and node.hostname!=n1 of picky and the constraint node.role==worker of reader',
    );
  });

  it('replaces a label that only the source has, also for a service with host access', async () => {
    await swarm.perform('updateNodeLabels', { nodes: ['n2'], set: [{ key: 'vpn', value: 'true' }] });
    await startWithVolume('vpn', { CapabilityAdd: ['CAP_NET_ADMIN'] }, ['node.labels.vpn==true']);
    expect((await swarm.move('vpn', { dryRun: true })).failure.message).toContain('vpn is tied to n2');
    expect((await swarm.move('vpn', { replaceConstraints: true })).failure).toBeNull();
    expect(await swarm.listRunningHostnames('vpn')).toEqual(['n3']);
  });

  it('explains a lack of disk with sparse files, and prints steps that keep their holes', async () => {
    await startWithVolume('sparse', {}, ['node.hostname == n2']);
    writeVolume(swarm.source.host, 'sparse', { holes: 2 ** 50 });
    const input = { dryRun: true, replaceConstraints: true };
    const skep = createAdminCli(swarm.system);
    const { hint } = (await swarm.move('sparse', { ...input, to: null })).failure;
    const { err } = await skep(/by hand: skep (.*)/.exec(hint)?.[1] ?? '');
    expect(err).toContain('sparse files count with their full size');
    expect(err).toMatch(/tar .*--sparse/);
    for (const [, commands = ''] of err.matchAll(/(?:stop it|start there): (.*)/g)) {
      for (const command of commands.split(' && '))
        expect(await skep(command.replace(/^skep /, '')), command).toMatchObject({ code: 0 });
      for (const { host } of [swarm.source, swarm.target])
        writeVolume(host, 'sparse', { rows: '1', holes: 1 });
    }
    expect(await swarm.listRunningHostnames('sparse')).toEqual(['n3']);
  });
});
