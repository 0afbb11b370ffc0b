// The usual stack file: `app` writes a volume, `web` reads it, and both are tied to the source's hostname.
import { expect, onTestFinished } from 'vitest';
import { gracefulCommand } from '../../../../support/services.ts';
import { until } from '../../../../support/until.ts';
import { createDatabase } from './database.ts';
import type { MoveSwarm } from './fixture.ts';

export const hostConstraint = 'node.hostname == n2';
export const roleConstraint = 'node.role == worker';

export const startTiedStack = async (swarm: MoveSwarm, stack: string) => {
  const names = [`${stack}_app`, `${stack}_web`];
  // Only its volumes are needed.
  (await createDatabase(stack, [], swarm.source.host)).stop();
  const deploy = (constraints = [hostConstraint, roleConstraint], input: object = {}) => {
    const toService = (volume: string, replicas: number) => ({
      image: 'bb:1',
      entrypoint: gracefulCommand,
      volumes: [volume],
      deploy: { replicas, update_config: { monitor: '10ms' }, placement: { constraints } },
    });
    const services = { app: toService('data:/data', 1), web: toService('data:/data:ro', 2) };
    const files = [{ name: 'stack.yml', content: JSON.stringify({ services, volumes: { data: null } }) }];
    return swarm.perform('deployStack', { stack, files, resolveImage: 'NEVER', ...input });
  };
  expect((await deploy()).failure).toBeNull();
  onTestFinished(async () => void (await swarm.perform('removeStack', { stack })));
  const services = await Promise.all(names.map(swarm.readService));
  const expectPlacement = (hostname: string, getConstraints: (name: string) => string[]) =>
    until(
      async () => {
        for (const name of names) {
          const { Spec, UpdateStatus } = await swarm.readService(name);
          expect(Spec.TaskTemplate.Placement.Constraints.toSorted()).toEqual(getConstraints(name).sort());
          expect(await swarm.listRunningHostnames(name)).toEqual(
            Array(name === names[0] ? 1 : 2).fill(hostname),
          );
          expect(UpdateStatus?.State).not.toBe('updating');
        }
        return true;
      },
      `${stack} runs on ${hostname}`,
      120_000,
    );
  return {
    names,
    deploy,
    deployWithDocker: () => Promise.all(services.map(({ ID, Spec }) => swarm.writeSpec(ID, Spec))),
    expectTied: () => expectPlacement('n2', () => [hostConstraint, roleConstraint]),
    expectMoved: () =>
      expectPlacement('n3', (name) => [roleConstraint, `node.labels.skep.pin.${name}==true`]),
  };
};
