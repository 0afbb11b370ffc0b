// A volume that is shared storage on one node only is a plain volume on the others.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type PinFixture, startPinFixture } from '../../../../support/pin-fixture.ts';
import { createService, removeServices } from '../../../../support/services.ts';
import { listWarningCodes, service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine, writeVolume } from '../../../../support/volumes.ts';

const nfs = { options: { type: 'nfs', o: 'addr=nas', device: ':/wiki' } };

describe('a volume that is shared on one node', () => {
  let swarm: PinFixture;
  beforeAll(async () => {
    swarm = await startPinFixture({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
  });
  afterAll(() => swarm?.system.stop());
  afterEach(() => removeServices(swarm.host));

  const getWorker = (index: number) => at(swarm.system.members, index + 1).host;
  const preview = async (line: string): Promise<string> => {
    const { code, out, err } = await swarm.skep(line.replace(/^service \w+/, '$& --dry-run'));
    expect(code, err).toBe(0);
    return out + err;
  };

  it('causes a warning if the service may run on a node that lacks it or has a plain one', async () => {
    writeVolume(swarm.host, 'wiki', {}, nfs);
    writeVolume(getWorker(0), 'wiki', {});
    const create = 'service create --no-resolve-image --name wiki --mount source=wiki,target=/data';
    const output = await preview(`${create} bb:1`);
    expect(output).toContain('VOLUME_NOT_SHARED');
    expect(output).toContain(`local on ${getWorker(0).hostname}`);
    expect(output).toContain(`missing on ${getWorker(1).hostname}`);
    expect(await preview(`${create} --label skep.shared-volumes=true bb:1`)).toContain('VOLUME_NOT_SHARED');
    expect(await preview(`${create} --constraint node.role==manager bb:1`)).not.toContain(
      'VOLUME_NOT_SHARED',
    );
    const options = ',volume-driver=local,volume-opt=type=nfs';
    expect(
      await preview(`${create}${options} --constraint node.hostname!=${getWorker(0).hostname} bb:1`),
    ).not.toContain('VOLUME_NOT_SHARED');
    expect((await swarm.skep(`${create} --constraint node.role==manager bb:1`)).code).toBe(0);
    expect(await preview('service update --constraint-rm node.role==manager wiki')).toContain(
      'VOLUME_NOT_SHARED',
    );
  });

  it.each([{}, { 'skep.shared-volumes': 'true' }])(
    'causes a warning as the external volume of a stack with the labels %j, until every node has it',
    async (labels) => {
      const name = `files${Object.keys(labels).length}`;
      const services = { app: service('1', { volumes: [`${name}:/data`], deploy: { labels } }) };
      const input = { top: { volumes: { [name]: { external: true } } }, dryRun: true };
      writeVolume(swarm.host, name, {}, nfs);
      expect(listWarningCodes(await swarm.tryDeploy('site', services, input))).toContain('VOLUME_NOT_SHARED');
      for (const index of [0, 1]) writeVolume(getWorker(index), name, {}, nfs);
      expect(listWarningCodes(await swarm.tryDeploy('site', services, input))).toEqual([]);
    },
  );

  it('is a problem while a task runs on a plain volume of that name', async () => {
    const worker = getWorker(0);
    writeVolume(swarm.host, 'photos', { a: 'old' }, nfs);
    writeVolume(worker, 'photos', { b: 'new' });
    await createService(swarm.host, {
      name: 'gallery',
      container: { Mounts: [{ Type: 'volume', Source: 'photos', Target: '/data' }] },
      template: { Placement: { Constraints: [`node.hostname==${worker.hostname}`] } },
    });
    expect(await swarm.problems.waitFor('DATA_LEFT_BEHIND', 120_000)).toMatchObject({
      severity: 'ERROR',
      what: 'gallery runs without its shared storage',
      cause: expect.stringContaining(
        `shared storage on ${swarm.host.hostname}, but local on ${worker.hostname}`,
      ),
      nextStep: { command: 'docker volume inspect photos' },
    });
    getSimulatedEngine(worker).disk.volumes.delete('photos');
    writeVolume(worker, 'photos', {}, nfs);
    expect((await swarm.skep('service update --force gallery')).code).toBe(0);
    await until(
      async () => !(await swarm.problems.find('DATA_LEFT_BEHIND')),
      'the problem has ended',
      120_000,
    );
  });
});
