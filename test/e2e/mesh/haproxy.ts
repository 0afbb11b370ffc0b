// Runs HAProxy in front of the swarm, and measures the requests that it loses.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Lifetime } from '../../../lab/lifetime.ts';
import type { MeshSwarm } from '../../../lab/mesh/swarm.ts';
import { spawnWithLog } from '../../../lab/processes.ts';
import { until } from '../../support/until.ts';
import { sendTraffic, type TrafficResult } from './traffic.ts';

type Measurement = Record<'newConnections' | 'keepAlive' | 'singleReplica' | 'tcpKeepAlive', TrafficResult>;
export type MeasureTraffic = (title: string, action: () => Promise<void>) => Promise<Measurement>;

/** The added sections share the health checks of the manual's section `web`. */
const extendConfig = (config: string, { hosts }: MeshSwarm): string => {
  const listServers = (port: number): string =>
    hosts
      .map(({ hostname, address }) => `  server ${hostname} ${address}:${port} track web/${hostname}`)
      .join('\n');
  return `${config}
listen single
  bind :81
${listServers(8081)}
listen passthrough
  bind :82
  mode tcp
${listServers(8080)}
listen stats
  bind :83
  stats uri /
`;
};

export const startHaproxy = async (
  lifetime: Lifetime,
  swarm: MeshSwarm,
  dir: string,
  config: string,
): Promise<MeasureTraffic> => {
  const { lab, hosts } = swarm;
  const configPath = join(dir, 'haproxy.cfg');
  await writeFile(configPath, extendConfig(config, swarm));
  spawnWithLog(
    'nsenter',
    [`--net=${lab.netns}`, 'haproxy', '-db', '-n', '1000', '-f', configPath],
    {},
    join(dir, 'haproxy.log'),
  );
  const forward = async (port: number): Promise<number> =>
    (
      await lifetime.manage(
        () => lab.forward(port),
        ({ close }) => close(),
      )
    ).port;
  const [web, single, passthrough, stats] = await Promise.all([
    forward(80),
    forward(81),
    forward(82),
    forward(83),
  ]);
  const waitForAllNodes = (): Promise<boolean> =>
    until(
      async () => {
        const csv = await (await fetch(`http://127.0.0.1:${stats}/;csv`)).text();
        const servers = csv.match(/^web,n\d.*/gm) ?? [];
        expect(servers).toEqual(hosts.map(() => expect.stringMatching(/,UP,.*L7OK/)));
        return true;
      },
      'HAProxy uses every node',
      120_000,
    );

  return async (title, action) => {
    await waitForAllNodes();
    const finished = action().then(waitForAllNodes);
    const [newConnections, keepAlive, singleReplica, tcpKeepAlive] = await Promise.all([
      sendTraffic({ port: web, keepAlive: false, intervalMs: 150 }, finished),
      sendTraffic({ port: web, keepAlive: true, intervalMs: 750 }, finished),
      sendTraffic({ port: single, keepAlive: false, intervalMs: 750 }, finished),
      sendTraffic({ port: passthrough, keepAlive: true, intervalMs: 750 }, finished),
    ]);
    const measurement = { newConnections, keepAlive, singleReplica, tcpKeepAlive };
    for (const [name, { sent, failures }] of Object.entries(measurement))
      console.log([`${title}, ${name}: lost ${failures.length} of ${sent}`, ...failures].join('\n  '));
    await finished;
    return measurement;
  };
};
