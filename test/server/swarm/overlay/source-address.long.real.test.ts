// Compares what Skep says about source addresses with the traffic between real tasks.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../lab/host.ts';
import { at } from '../../../support/at.ts';
import { getSystemdSkipReason } from '../../../support/booted-machine.ts';
import { engines } from '../../../support/engines.ts';
import { runDockerScript, runOnHost } from '../../../support/host-shell.ts';
import { createPerform } from '../../../support/perform.ts';
import { createProblemLog, type ProblemLog } from '../../../support/problem-log.ts';
import { type CliRunner, createAdminCli } from '../../../support/skep.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { startUnitAgent } from '../../../support/unit-agent.ts';
import { until } from '../../../support/until.ts';

const kind = 'SOURCE_ADDRESS_MISMATCH';

describe.skipIf(engines.kind !== 'real' || getSystemdSkipReason() !== null)('source addresses', () => {
  let system: System;
  let skep: CliRunner;
  let problems: ProblemLog;
  let cluster: string;
  let manager: LabHost;
  /** It joined with a second address as its `--data-path-addr`, and its agent runs under the systemd unit. */
  let worker: LabHost;
  let dataPathAddress: string;

  const ping = async (from: LabHost, to: LabHost): Promise<boolean> => {
    const task = '$(docker ps -q --filter label=com.docker.swarm.service.name=web)';
    const format = '{{.NetworkSettings.Networks.back.IPAddress}}';
    const address = (await runDockerScript(to, `docker inspect -f '${format}' ${task}`)).trim();
    const script = `docker exec ${task} ping -c 2 -W 2 ${address} > /dev/null && echo yes || true`;
    return (await runDockerScript(from, script)).includes('yes');
  };
  const listFindings = async (args: string): Promise<any[]> =>
    JSON.parse((await skep(`preflight ${args} --format json`)).out).readiness.findings.filter(
      ({ code }: any) => /PORT_BLOCKED|SOURCE/.test(code),
    );
  const setRouteSource = (source: string): Promise<string> =>
    runOnHost(worker, `ip route replace ${worker.address.replace(/\d+$/, '0/24')} dev eth0 src ${source}`);

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1, processes: 'server' });
    manager = at(system.members, 0).host;
    cluster = await system.formSwarm();
    skep = createAdminCli(system);
    problems = createProblemLog(system, skep);
    worker = await system.machines.addHost();
    await Promise.all([manager, worker].map((host) => host.importImage?.()));
    dataPathAddress = worker.address.replace(/\d+$/, '62');
    await runOnHost(worker, `ip addr add ${dataPathAddress}/24 dev eth0`);
    await setRouteSource(dataPathAddress);
    const token = (await runDockerScript(manager, 'docker swarm join-token -q worker')).trim();
    await runDockerScript(
      worker,
      `docker swarm join --token ${token} --advertise-addr ${worker.address} --data-path-addr ${dataPathAddress} ${manager.address}`,
    );
    await runDockerScript(
      manager,
      `docker network create -d overlay back
      docker service create -d --name web --mode global --network back --endpoint-mode dnsrr bb:1 sleep 9999`,
    );
    await until(() => ping(manager, worker), 'tasks reach each other', 90_000);
    await system.enrol(worker, startUnitAgent);
  }, 400_000);
  afterAll(() => system?.stop());

  it('the watcher expects the --data-path-addr, and not the node address', { timeout: 400_000 }, async () => {
    const rule = `INPUT -s ${dataPathAddress} -p udp --dport 4789 -m u32 --u32 '32>>8=0'`;
    await runOnHost(manager, `iptables -A ${rule}`);
    await until(
      async () => /^\[[1-9]\d*:.* 4789 .*0x20/m.test(await runOnHost(manager, 'iptables-save -c')),
      'a probe of the watcher arrives from that address',
      120_000,
      1_000,
    );
    expect((await problems.history()).map((problem) => problem.kind)).not.toContain(kind);

    await setRouteSource(worker.address);
    expect(await ping(manager, worker)).toBe(false);
    const { cause, nextStep } = await problems.waitFor(kind, 180_000);
    expect(cause).toBe(
      `${worker.hostname} advertises ${dataPathAddress}, but its packets to ${manager.hostname} come from ${worker.address} and are dropped`,
    );
    await runOnHost(worker, nextStep.command ?? expect.fail(nextStep.text));
    expect(await ping(manager, worker)).toBe(true);
    await problems.waitForNone(90_000);
    await setRouteSource(dataPathAddress);
  });

  it('the receiver sees NAT, which can break the path or repair it', async () => {
    const translate = (address: string): Promise<string> =>
      runOnHost(
        worker,
        `iptables -t nat -I POSTROUTING -d ${manager.address} -j SNAT --to-source ${address}`,
      );
    const endTranslation = (): Promise<string> => runOnHost(worker, 'iptables -t nat -D POSTROUTING 1');
    await translate(worker.address);
    expect(await listFindings('')).toMatchObject([
      { code: kind, severity: 'BLOCKS', remedy: expect.stringContaining('from NAT') },
    ]);
    await endTranslation();

    await runOnHost(worker, `ip route replace ${manager.address} dev eth0 src ${worker.address}`);
    await translate(dataPathAddress);
    expect(await listFindings('')).toEqual([]);
    await endTranslation();
    await runOnHost(worker, `ip route del ${manager.address}`);
    await problems.waitForNone(60_000);
  });

  it('a manager that responds from its tunnel address is reported before and by a join', async () => {
    const remote = await system.machines.addHost();
    await remote.importImage?.();
    await runOnHost(manager, 'ip addr add 10.99.0.1/24 dev eth0');
    await runOnHost(worker, `ip route add 10.99.0.0/24 dev eth0 src ${dataPathAddress}`);
    await runOnHost(
      remote,
      `ip addr add 10.99.0.2/24 dev eth0; ip route replace ${remote.address.replace(/\d+$/, '0/24')} dev eth0 src 10.99.0.2`,
    );
    const { hostId } = await system.enrol(remote);
    const description = `${manager.hostname} advertises ${manager.address}, but its packets to ${remote.hostname} come from 10.99.0.1 and are dropped`;
    expect(
      await listFindings(`--cluster test ${remote.hostname} --advertise-addr ${remote.hostname}=10.99.0.2`),
    ).toMatchObject([
      { code: kind, severity: 'WARNS', message: `overlay networks would lose traffic: ${description}` },
    ]);

    const perform = createPerform(system.server.url, system.server.adminKey);
    const { warnings } = await perform('joinHosts', { cluster, hosts: [{ host: hostId }] });
    expect(warnings).toContainEqual(
      expect.objectContaining({ code: kind, message: expect.stringContaining(description) }),
    );
    await until(() => ping(worker, remote), 'the new task reaches the other worker', 90_000);
    expect(await ping(manager, remote)).toBe(false);
    const { nextStep } = await problems.waitFor(kind, 90_000);
    await runOnHost(manager, nextStep.command ?? expect.fail(nextStep.text));
    expect(await ping(manager, remote)).toBe(true);
    await problems.waitForNone(90_000);
  }, 400_000);
});
