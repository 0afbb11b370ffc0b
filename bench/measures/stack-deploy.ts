// Deploying a stack of 20 services, and deploying it again unchanged, as it is typed, against `docker stack deploy`.
import { execFile } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { labFolder } from '../../lab/engines/lab.ts';
import { callDocker } from '../../test/support/docker.ts';
import { passwordOf, startRegistry, whyNoRegistry } from '../../test/support/registry.ts';
import { skepOf } from '../../test/support/skep.ts';
import { until } from '../../test/support/until.ts';
import type { Measure, Sample } from '../measure.ts';
import { startThreeEngines } from '../three-engines.ts';

const docker = join(labFolder(), 'roots/20.10/usr/bin/docker');
const services = 20;
const repository = 'team/app';
/**
 * Each with an image of its own. Without tasks: those of one side would take the time of the other. Services are taken as
 * with any number of them.
 */
const fileFor = (registry: string): string =>
  JSON.stringify({
    version: '3.8',
    services: Object.fromEntries(
      Array.from({ length: services }, (_, index) => [
        `service-${index}`,
        { image: `${registry}/${repository}:${index}`, networks: ['back'], deploy: { replicas: 0 } },
      ]),
    ),
    networks: { back: {} },
  });

export const stackDeploy: Measure = {
  mostRounds: 5,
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
      what: 'the same file again',
      unit: 'ms',
      compare: 'ratio',
      goal: 1.2,
      isInSameLine: true,
    },
  ],
  run: async (context) => {
    const { system } = await startThreeEngines(context);
    const manager = system.members[0]?.host;
    if (!manager) throw new Error('no host');
    const missing = existsSync(docker) ? whyNoRegistry() : `the docker client is missing: ${docker}`;
    if (missing !== null) throw new Error(missing);
    const registry = await context.own(startRegistry, (started) => started.stop());
    registry.serveOn(manager);
    for (let tag = 0; tag < services; tag += 1) await registry.push(repository, String(tag), String(tag));
    const path = join(system.dir, 'stack.json');
    writeFileSync(path, fileFor(registry.name));
    const auth = Buffer.from(`ci:${passwordOf('first')}`).toString('base64');
    writeFileSync(join(system.dir, 'config.json'), JSON.stringify({ auths: { [registry.name]: { auth } } }));
    const skep = skepOf(system);
    const line = ['stack', 'deploy', '--with-registry-auth', '-c', path];
    const env = { DOCKER_CONFIG: system.dir, DOCKER_HOST: `unix://${manager.socketPath}` };
    const byDocker = async (name: string): Promise<void> =>
      void (await promisify(execFile)(docker, [...line, name], { env }));
    const bySkep = async (name: string): Promise<void> => {
      const { code, err } = await skep([...line, '--detach', name].join(' '), {
        env: { DOCKER_CONFIG: system.dir },
      });
      if (code !== 0) throw new Error(err);
    };
    const servicesOf = async (name: string): Promise<number> => {
      const filters = JSON.stringify({ label: [`com.docker.stack.namespace=${name}`] });
      const found = await callDocker<unknown[]>(
        manager,
        'GET',
        `/services?filters=${encodeURIComponent(filters)}`,
      );
      return found.length;
    };
    const timed = async (deploy: (name: string) => Promise<void>, name: string): Promise<number> => {
      const began = performance.now();
      await deploy(name);
      const tookMs = performance.now() - began;
      const found = await servicesOf(name);
      if (found !== services) throw new Error(`${found} services instead of ${services}`);
      return tookMs;
    };
    const first: Sample[] = [];
    const again: Sample[] = [];
    /** In turns, since the machine is not always as fast. */
    const round = async (name: string, first: Sample[], again: Sample[]): Promise<void> => {
      const [theirs, own] = [`docker-${name}`, `skep-${name}`];
      const both = async (): Promise<Sample> => ({
        reference: await timed(byDocker, theirs),
        ours: await timed(bySkep, own),
      });
      first.push(await both());
      for (let time = 0; time < (context.short ? 1 : 5); time += 1) again.push(await both());
      for (const stack of [theirs, own]) {
        await skep(`stack rm ${stack}`);
        await until(async () => (await servicesOf(stack)) === 0, 'the stack is gone');
      }
    };
    // A server runs for months: its first deployments are slower.
    if (!context.short) await round('first', [], []);
    for (let count = 0; count < context.rounds; count += 1) await round(String(count), first, again);
    return { stackDeploy: first, stackAgain: again };
  },
};
