// A small swarm that docker created: one manager with an agent, a worker without one, and two stacks.
import { at } from './at.ts';
import { callDocker } from './docker.ts';
import { gracefulCommand } from './services.ts';
import type { System } from './system.ts';
import { until } from './until.ts';

const bindSources = { proxy_nginx: '/var/run/docker.sock', shop_db: '/srv/db', shop_web: '/etc/localtime' };

/** @returns the worker. */
export const createUnadoptedSwarm = async (system: System) => {
  const { host: manager } = at(system.members, 0);
  const worker = await system.machines.addHost();
  const ListenAddr = '0.0.0.0:2377';
  await callDocker(manager, 'POST', '/swarm/init', { ListenAddr, AdvertiseAddr: manager.address });
  const { JoinTokens } = await callDocker<{ JoinTokens: { Worker: string } }>(manager, 'GET', '/swarm');
  await callDocker(worker, 'POST', '/swarm/join', {
    ListenAddr,
    AdvertiseAddr: worker.address,
    RemoteAddrs: [`${manager.address}:2377`],
    JoinToken: JoinTokens.Worker,
  });
  for (const [Name, Source] of Object.entries(bindSources)) {
    const Mounts = [{ Type: 'bind', Source, Target: Source, ReadOnly: true }];
    await callDocker(manager, 'POST', '/services/create', {
      Name,
      Labels: { 'com.docker.stack.namespace': Name.split('_')[0] },
      Mode: { Replicated: { Replicas: 0 } },
      TaskTemplate: { ContainerSpec: { Image: 'bb:1', Command: gracefulCommand, Mounts } },
    });
  }
  await until(
    async () => (await system.graphql('{ clusters { counts { ready } } }')).clusters[0]?.counts.ready === 2,
    'the swarm is discovered',
  );
  return worker;
};
