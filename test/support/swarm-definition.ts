// Reads what defines a swarm from its engine, with names in place of ids, so that two swarms can be compared.
import type { LabHost } from '../../lab/host.ts';
import { callDocker, listNodes } from './docker.ts';

type ByName = Record<string, any>;
export type SwarmDefinition = Record<
  'services' | 'networks' | 'secrets' | 'configs' | 'nodes' | 'settings',
  ByName
>;

export const readSwarmDefinition = async (manager: LabHost): Promise<SwarmDefinition> => {
  const list = (path: string): Promise<ByName[]> => callDocker(manager, 'GET', path);
  const [services, secrets, configs] = [
    await list('/services'),
    await list('/secrets'),
    await list('/configs'),
  ];
  const networks = (await list('/networks')).filter(({ Scope }) => Scope === 'swarm');
  const { Spec } = await callDocker<ByName>(manager, 'GET', '/swarm');
  const indexSpecs = (items: readonly ByName[]): ByName =>
    Object.fromEntries(items.map((item) => [item.Spec.Name, item.Spec]));
  const definition: SwarmDefinition = {
    services: indexSpecs(services),
    secrets: indexSpecs(secrets),
    configs: indexSpecs(configs),
    networks: Object.fromEntries(
      networks.map(({ Name, Driver, IPAM, Options, Labels, Attachable, Internal, Ingress }) => {
        const { 'com.docker.network.driver.overlay.vxlanid_list': _, ...options } = Options ?? {};
        return [
          Name,
          { Driver, IPAM, Options: options, Labels: Labels ?? {}, Attachable, Internal, Ingress },
        ];
      }),
    ),
    nodes: Object.fromEntries(
      (await listNodes(manager)).map((node) => [node.Description.Hostname, node.Spec]),
    ),
    settings: { ...Spec.Orchestration, ...Spec.Raft, ...Spec.Dispatcher, ...Spec.CAConfig },
  };
  const names = new Map<unknown, string>([
    ...networks.map(({ Id, Name }): [string, string] => [Id, Name]),
    ...[...secrets, ...configs].map((item): [string, string] => [item.ID, item.Spec.Name]),
  ]);
  return JSON.parse(JSON.stringify(definition), (_, value) => names.get(value) ?? value);
};
