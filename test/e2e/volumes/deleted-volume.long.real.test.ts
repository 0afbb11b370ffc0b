// Deletes the volume of a stopped database on real engines, and starts it through Skep and with Docker.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../support/at.ts';
import { callDocker } from '../../support/docker.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { createService, writingCommand } from '../../support/services.ts';
import { until } from '../../support/until.ts';
import { service, startLab, volume } from './lab.ts';

it.skipIf(engines.kind !== 'real')(
  `no start on a deleted volume goes unnoticed, on ${enginesLabel}`,
  async () => {
    const lab = await startLab(engines);
    onTestFinished(() => lab.system.stop());
    const home = at(lab.workers, 0);
    const scale = (replicas: number) => lab.perform('scaleService', { services: [{ service, replicas }] });
    const scaleWithDocker = async (Replicas: number): Promise<void> => {
      const { Spec, Version } = await callDocker<any>(lab.manager, 'GET', `/services/${service}`);
      const spec = { ...Spec, Mode: { Replicated: { Replicas } } };
      await callDocker(lab.manager, 'POST', `/services/${service}/update?version=${Version.Index}`, spec);
      await lab.waitForTasks(Replicas, null);
    };
    const findError = async () => {
      const { problems } = await lab.system.graphql('{ problems { kind alternativeStep { command } } }');
      return problems.find(({ kind }: { kind: string }) => kind === 'VOLUME_DELETED');
    };
    await lab.succeed('updateCluster', { protection: 'DATA' });
    await createService(lab.manager, {
      name: service,
      command: writingCommand,
      container: { Mounts: [{ Type: 'volume', Source: volume, Target: '/data' }] },
      template: { Placement: { Constraints: [`node.hostname==${home.host.hostname}`] } },
    });
    await lab.waitForTasks(1, null);

    // The volume survives a stop, which removes its containers.
    expect(await scale(0)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await scale(1)).toMatchObject({ state: 'SUCCEEDED', warnings: [] });

    await scale(0);
    await lab.eraseVolume(home);
    const refusal = await scale(1);
    expect(refusal).toMatchObject({ state: 'REFUSED', guards: [{ guard: 'PROTECTED_DATA' }] });
    await lab.runCommand(refusal.failure?.nextSteps[0]?.command ?? '');
    expect(await scale(1)).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
    expect(await findError()).toBeUndefined();

    // Without its agent, no scan can fall between the deletion and the start.
    await scaleWithDocker(0);
    await home.agent.end();
    await lab.eraseVolume(home);
    const needsScan = home.host.version === '20.10';
    if (needsScan) {
      await home.agent.start();
      await lab.waitForNode(home, 'READY');
      await lab.perform('scaleService', { services: [{ service, replicas: 1 }], dryRun: true });
    }
    await scaleWithDocker(1);
    if (!needsScan) await home.agent.start();
    const error = await until(findError, 'the start is an error', 90_000, 200);
    await lab.runCommand(error.alternativeStep.command);
    await until(async () => !(await findError()), 'the error has ended');
  },
  400_000,
);
