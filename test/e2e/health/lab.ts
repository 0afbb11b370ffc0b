// A swarm with a service and a subscriber of HEALTH, whose machines a test can break and repair.
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LabHost } from '../../../lab/host.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { engines } from '../../support/engines.ts';
import { createFaultProxy, type FaultProxy } from '../../support/fault-proxy.ts';
import { createRandom } from '../../support/random.ts';
import { createAdminCli } from '../../support/skep.ts';
import { type Member, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { connect, subscribe } from '../../support/ws-subscriber.ts';

export type Fault =
  | 'powered off'
  | 'cut off'
  | 'locked'
  | 'replaced'
  | 'replaced and brought back'
  | 'without engine'
  | 'without agent';
export type SwarmOptions = { managers: number; hasAutolock?: boolean };
export type HealthLab = Awaited<ReturnType<typeof startHealthLab>>;

const replicas = 2;
const stackFile = `services:
  web:
    image: bb:1
    command: [sh, -c, 'trap "exit 0" TERM; sleep 86400 & wait']
    deploy: { replicas: ${replicas}, endpoint_mode: dnsrr, update_config: { monitor: 1s } }
`;

let proxyCount = 0;

export const startHealthLab = async ({ managers, hasAutolock = false }: SwarmOptions) => {
  /**
   * The agent of a real engine connects through a proxy, so that its machine can vanish without closing the connection.
   * Pings are timed in real time, so that would take minutes on the simulated clock.
   */
  const proxies = new Map<LabHost, FaultProxy>();
  const system = await startSystem({
    engines,
    hosts: managers + 1,
    resolveAgentUrl: async (server, host) => {
      if (engines.kind === 'simulated') return server;
      await proxies.get(host)?.close();
      proxyCount += 1;
      const path = join(tmpdir(), `skep-health-${process.pid}-${proxyCount}.sock`);
      const proxy = await createFaultProxy({ path, server, random: createRandom() });
      proxies.set(host, proxy);
      return proxy.url;
    },
  });
  const skep = createAdminCli(system);
  const run = async (line: string): Promise<string> => {
    const { code, out, err } = await skep(line);
    if (code !== 0) throw new Error(`skep ${line} exited with ${code}\n${out}${err}`);
    return out;
  };
  const keyFile = join(system.dir, 'unlock.key');
  const turnAutolockOn = async (): Promise<void> => {
    await run('swarm update --autolock true');
    writeFileSync(keyFile, await run('swarm unlock-key --quiet'));
  };

  await Promise.all(system.members.map(({ host }) => host.importImage?.()));
  await system.formSwarm({ managers });
  writeFileSync(join(system.dir, 'shop.yml'), stackFile);
  await run(`stack deploy --resolve-image never -c ${join(system.dir, 'shop.yml')} shop`);
  if (hasAutolock) await turnAutolockOn();
  const client = connect(system.server.socketUrl, system.server.adminKey);
  const { eventCursor } = await system.graphql('{ eventCursor }');
  const subscriber = subscribe(
    client,
    'subscription($after: String) { nodeChanged(after: $after, fields: [HEALTH]) { at node { id hostname health { state cause summary } } } }',
    { after: eventCursor },
  );

  const faults = new Map<LabHost, Fault>();
  /** How many outages the test has caused, by node id. */
  const outageCounts = new Map<string, number>();
  const findMember = (host: LabHost): Member | undefined =>
    system.members.find((other) => other.host === host);

  const enrol = async (host: LabHost): Promise<void> => {
    await host.importImage?.();
    await system.enrol(host);
  };

  const inject = async (member: Member, fault: Fault): Promise<void> => {
    const { host, agent } = member;
    faults.set(host, fault === 'replaced and brought back' ? 'replaced' : fault);
    if (fault === 'cut off') await host.cut();
    else if (fault === 'without engine') await host.stop();
    else if (fault === 'without agent') await agent.stop();
    else if (fault === 'locked') await host.stop().then(() => host.start());
    else {
      proxies.get(host)?.freeze(true);
      await agent.end();
      await host.powerOff();
      if (fault === 'replaced') await system.replaceMachine(member);
    }
  };

  /** Installs an agent on a machine with the hostname of a lost one, which is the same machine if that is blank. */
  const addReplacement = async (lost: Member): Promise<void> => {
    if (!system.members.includes(lost)) return enrol(lost.host);
    (system.members as Member[]).splice(system.members.indexOf(lost), 1);
    const spare = await system.machines.addHost();
    await spare.rename(lost.host.hostname);
    await enrol(spare);
  };

  /** The old machines that run again although they were replaced. */
  const returned: Member[] = [];
  const bringBack = async (old: Member): Promise<void> => {
    await old.host.start();
    proxies.get(old.host)?.heal();
    await old.agent.start();
    returned.push(old);
  };
  const retireReturned = async (): Promise<void> => {
    for (const { host, agent } of returned.splice(0)) {
      await createEngineApi(host).post('/swarm/leave?force=true');
      await agent.stop();
    }
  };

  /** Does what an operator does at the machine. A destroyed machine cannot be repaired. */
  const repair = async (host: LabHost): Promise<void> => {
    const fault = faults.get(host);
    faults.delete(host);
    if (fault === 'cut off') await host.heal();
    if (fault === 'powered off' || fault === 'without engine') await host.start();
    if (fault === 'powered off') proxies.get(host)?.heal();
    if (fault === 'powered off' || fault === 'without agent') await findMember(host)?.agent.start();
  };

  /** Asks the engines, not Skep. */
  const countRunningTasks = async (): Promise<number> => {
    for (const { host } of system.members) {
      const engine = createEngineApi(host);
      if (!(await engine.get('/info')).Swarm.ControlAvailable) continue;
      const ready = (await engine.get('/nodes')).filter(({ Status }: any) => Status.State === 'ready');
      return (await engine.get('/tasks')).filter(
        ({ DesiredState, Status, NodeID }: any) =>
          DesiredState === 'running' &&
          Status.State === 'running' &&
          ready.some(({ ID }: any) => ID === NodeID),
      ).length;
    }
    return 0;
  };

  return {
    system,
    skep,
    keyFile,
    subscriber,
    faults,
    outageCounts,
    turnAutolockOn,
    enrol,
    addReplacement,
    bringBack,
    retireReturned,
    inject,
    repair,
    findMember,
    waitForService: () =>
      until(async () => (await countRunningTasks()) === replicas, 'the service runs', 180_000),
    stop: async (): Promise<void> => {
      await client.dispose();
      await system.stop();
      for (const proxy of proxies.values()) await proxy.close();
    },
  };
};
