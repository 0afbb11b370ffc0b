// Measures deploying a stack of 20 services with the CLI, and redeploying it unchanged, compared with `docker
// stack deploy`.
import { execFile } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { getLabFolder } from '../../lab/engines/lab.ts';
import { callDocker } from '../../test/support/docker.ts';
import { getPassword, getRegistrySkipReason, startRegistry } from '../../test/support/registry.ts';
import { createAdminCli } from '../../test/support/skep.ts';
import { until } from '../../test/support/until.ts';
import type { Measure, Sample } from '../measure.ts';
import { runAlternating } from '../rounds.ts';
import { startThreeEngines } from '../three-engines.ts';

const dockerPath = join(getLabFolder(), 'roots/20.10/usr/bin/docker');
const serviceCount = 20;
const repository = 'team/app';
/**
 * Each service has its own image. The services have no tasks, because the tasks of one side would slow down
 * the other. Creating a service works the same for any number of replicas.
 */
const createStackFile = (registry: string): string =>
  JSON.stringify({
    version: '3.8',
    services: Object.fromEntries(
      Array.from({ length: serviceCount }, (_, index) => [
        `service-${index}`,
        { image: `${registry}/${repository}:${index}`, networks: ['back'], deploy: { replicas: 0 } },
      ]),
    ),
    networks: { back: {} },
  });

export const stackDeploy: Measure = {
  // An even number, so that each side goes first equally often.
  maxRounds: 6,
  rows: [
    {
      id: 'stackDeploy',
      what: '`skep stack deploy` of 20 services with images of a private registry against `docker stack deploy`',
      unit: 'ms',
      compare: 'ratio',
      goal: 1.2,
    },
    {
      id: 'stackAgain',
      what: 'Deploying that stack again unchanged, against `docker stack deploy`',
      unit: 'ms',
      compare: 'ratio',
      goal: 1.2,
    },
  ],
  run: async (context) => {
    const { system } = await startThreeEngines(context);
    const manager = system.members[0]?.host;
    if (!manager) throw new Error('no host');
    const unavailableReason = existsSync(dockerPath)
      ? getRegistrySkipReason()
      : `the docker client is missing: ${dockerPath}`;
    if (unavailableReason !== null) throw new Error(unavailableReason);
    const registry = await context.manage(startRegistry, (started) => started.stop());
    registry.serveOn(manager);
    for (let tag = 0; tag < serviceCount; tag += 1) await registry.push(repository, String(tag), String(tag));
    const path = join(system.dir, 'stack.json');
    writeFileSync(path, createStackFile(registry.name));
    const auth = Buffer.from(`ci:${getPassword('first')}`).toString('base64');
    writeFileSync(join(system.dir, 'config.json'), JSON.stringify({ auths: { [registry.name]: { auth } } }));
    const skep = createAdminCli(system);
    const deployArgs = ['stack', 'deploy', '--with-registry-auth', '-c', path];
    const env = { DOCKER_CONFIG: system.dir, DOCKER_HOST: `unix://${manager.socketPath}` };
    const deployWithDocker = async (name: string): Promise<void> =>
      void (await promisify(execFile)(dockerPath, [...deployArgs, name], { env }));
    const deployWithSkep = async (name: string): Promise<void> => {
      const { code, err } = await skep([...deployArgs, '--detach', name].join(' '), {
        env: { DOCKER_CONFIG: system.dir },
      });
      if (code !== 0) throw new Error(err);
    };
    const countServices = async (name: string): Promise<number> => {
      const filters = JSON.stringify({ label: [`com.docker.stack.namespace=${name}`] });
      const found = await callDocker<unknown[]>(
        manager,
        'GET',
        `/services?filters=${encodeURIComponent(filters)}`,
      );
      return found.length;
    };
    const timeDeploy = async (deploy: (name: string) => Promise<void>, name: string): Promise<number> => {
      const startedAt = performance.now();
      await deploy(name);
      const tookMs = performance.now() - startedAt;
      const found = await countServices(name);
      if (found !== serviceCount) throw new Error(`${found} services instead of ${serviceCount}`);
      return tookMs;
    };
    const firstDeploys: Sample[] = [];
    const redeploys: Sample[] = [];
    /** The side that goes second also pays for the work that the first one left, so the order alternates. */
    const runRound = async (round: number): Promise<Sample[]> => {
      const [dockerStack, skepStack] = [`docker-${round}`, `skep-${round}`];
      const samples = await runAlternating(
        context.short ? 2 : 5,
        {
          ours: () => timeDeploy(deployWithSkep, skepStack),
          reference: () => timeDeploy(deployWithDocker, dockerStack),
        },
        round,
      );
      for (const stack of [dockerStack, skepStack]) {
        await skep(`stack rm ${stack}`);
        await until(async () => (await countServices(stack)) === 0, 'the stack is gone');
      }
      return samples;
    };
    // Warm up first: a server runs for months, and only its first deployments are slow.
    if (!context.short) await runRound(0);
    for (let round = 1; round <= context.rounds; round += 1) {
      const samples = await runRound(round);
      firstDeploys.push(...samples.slice(0, 1));
      redeploys.push(...samples.slice(1));
    }
    return { stackDeploy: firstDeploys, stackAgain: redeploys };
  },
};
