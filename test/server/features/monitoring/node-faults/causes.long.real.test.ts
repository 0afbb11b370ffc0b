// Real engines reject tasks for four faults of a node. Skep names each, and its step ends it.
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { callDocker } from '../../../../support/docker.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { createPerform } from '../../../../support/perform.ts';
import { getPassword, getRegistrySkipReason, startRegistry } from '../../../../support/registry.ts';
import { type ListedProblem, waitForProblem } from '../../../../support/wait-for-problem.ts';
import { type FaultLab, startFaultLab } from './lab.ts';

type Network = { Id: string; Options: Record<string, string> };

describe.runIf(engines.kind === 'real')(
  `a node that rejects tasks, on ${enginesLabel}`,
  { timeout: 300_000 },
  () => {
    let lab: FaultLab;

    beforeAll(async () => {
      lab = await startFaultLab({ engines });
    });
    afterEach(() => lab.removeServices());
    afterAll(() => lab?.system.stop());

    const runOnWorker = async (command: string): Promise<unknown> =>
      lab.worker.host.exec?.(['sh', '-c', command]);

    /** Swarm gives the service up, so that only the step can end the problem. */
    const RestartPolicy = { Condition: 'any', Delay: 3e9, MaxAttempts: 3 };

    const waitForFault = async (): Promise<ListedProblem> => {
      await lab.waitForHealth('TASKS_REJECTED');
      return waitForProblem(lab.system, 'TASKS_REJECTED');
    };

    /** The hosts have no systemd. */
    const followStep = async ({ nextStep }: ListedProblem): Promise<void> => {
      const [repair = '', restart] = nextStep.command.split(' && ');
      expect(restart).toBe('systemctl restart docker');
      await runOnWorker(repair);
      await lab.worker.host.stop();
      await lab.worker.host.start();
      await lab.waitForRecovery();
    };

    const expectTaskToStart = async (name: string, template: object = {}): Promise<void> => {
      await lab.createGlobal(name, { template });
      await expect
        .poll(
          () =>
            callDocker<unknown[]>(lab.worker.host, 'GET', `/containers/json?filters={"name":["${name}"]}`),
          {
            timeout: 60_000,
          },
        )
        .toHaveLength(1);
    };

    it('has a leftover VXLAN interface', async () => {
      await callDocker(lab.manager.host, 'POST', '/networks/create', { Name: 'app', Driver: 'overlay' });
      const readVni = async (): Promise<number> => {
        const { Options } = await callDocker<Network>(lab.manager.host, 'GET', '/networks/app');
        return Number(Options['com.docker.network.driver.overlay.vxlanid_list']);
      };
      await expect.poll(readVni).toBeGreaterThan(0);
      const vni = await readVni();
      await runOnWorker(
        `ip link add vx-${vni.toString(16).padStart(6, '0')}-abcde type vxlan id ${vni} dstport 4789`,
      );
      const Networks = [{ Target: 'app' }];
      await lab.createGlobal('api', { template: { Networks, RestartPolicy } });
      const problem = await waitForFault();
      expect(problem.cause).toContain('a leftover VXLAN interface');
      await followStep(problem);
      await expectTaskToStart('connected', { Networks });
    });

    it('has lost its gateway bridge, so that containers are created but do not start', async () => {
      await callDocker(lab.manager.host, 'POST', '/networks/create', { Name: 'front', Driver: 'overlay' });
      const Networks = [{ Target: 'front' }];
      await expectTaskToStart('first', { Networks });
      await runOnWorker('ip link delete docker_gwbridge');
      for (const name of ['api', 'web'])
        await lab.createGlobal(name, { template: { Networks, RestartPolicy } });
      const problem = await waitForFault();
      expect(problem.cause).toContain('docker_gwbridge');
      expect(problem.nextStep.text).toContain('Docker restarts there');
      await lab.worker.host.stop();
      await lab.worker.host.start();
      await lab.waitForRecovery();
      await expectTaskToStart('bridged', { Networks });
    });

    it('has a read-only folder', async () => {
      const folder = '/var/lib/docker/containers';
      await runOnWorker(`mount --bind ${folder} ${folder} && mount -o remount,bind,ro ${folder}`);
      await lab.createGlobal('api', { template: { RestartPolicy } });
      const problem = await waitForFault();
      expect(problem.cause).toBe(`Docker’s folder ${folder} on ${lab.worker.host.hostname} is read-only`);
      await followStep(problem);
      await expectTaskToStart('created');
    });

    it.runIf(getRegistrySkipReason() === null)('cannot reach the registry', async () => {
      const registry = await startRegistry(5_058);
      onTestFinished(registry.stop);
      registry.serveOn(lab.manager.host);
      await registry.push('team/app', '1', 'one');
      const login = { username: 'ci', password: getPassword('first'), serveraddress: registry.name };
      await createPerform(lab.system.server.url, lab.system.server.adminKey)('createService', {
        cluster: lab.cluster,
        name: 'api',
        image: `${registry.name}/team/app:1`,
        credentials: [
          { registry: registry.name, auth: Buffer.from(JSON.stringify(login)).toString('base64') },
        ],
        replicas: 2,
        detach: true,
      });
      const { cause } = await waitForFault();
      expect(cause).toMatch(/^it cannot reach the registry 127.0.0.1:5058, .*connection refused$/);
      registry.serveOn(lab.worker.host);
      await lab.waitForRecovery();
    });
  },
);
