// Breaks the overlay network of a running swarm whose probes are off, so that only preflights test it. The workers' agents run under the shipped systemd unit.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { LabHost } from '../../../lab/host.ts';
import { at } from '../../support/at.ts';
import { getSystemdSkipReason } from '../../support/booted-machine.ts';
import { engines } from '../../support/engines.ts';
import { runDockerScript, runOnHost } from '../../support/host-shell.ts';
import { createProblemLog, type ProblemLog } from '../../support/problem-log.ts';
import { type CliRunner, createAdminCli } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { startUnitAgent } from '../../support/unit-agent.ts';
import { until } from '../../support/until.ts';

/** Sends datagrams at a rate that changes every 50 ms, for at most three minutes. */
const trafficScript = `
const [address, meanPerSecond] = process.argv.slice(1);
const socket = require('node:dgram').createSocket('udp4');
const payload = Buffer.alloc(200);
let seed = 7, perTick = 0, ticks = 0;
setInterval(() => {
  if (ticks++ % 10 === 0) perTick = (0.5 + (seed = (seed * 16807) % 2147483647) / 2147483647) * meanPerSecond / 200;
  for (let n = 0; n < perTick; n++) socket.send(payload, 9999, address);
  if (ticks === 20) console.log('sending');
}, 5);
setTimeout(() => process.exit(), 180000);
`;

describe.skipIf(getSystemdSkipReason() !== null)('a broken overlay network, on real engines', () => {
  let system: System;
  let skep: CliRunner;
  let problems: ProblemLog;
  let m1: LabHost;
  let w1: LabHost;
  let w2: LabHost;

  /** @returns a function that removes the rules. */
  const drop = async (host: LabHost, ...rules: string[]): Promise<() => Promise<unknown>> => {
    for (const rule of rules) await runOnHost(host, `iptables -A ${rule} -j DROP`);
    const reopen = () => runOnHost(host, 'iptables -F INPUT; iptables -F OUTPUT');
    onTestFinished(async () => void (await reopen()));
    return reopen;
  };
  const setSwitchPortMtu = ({ netns = '', index }: LabHost, mtu: number): void => {
    const switchNetns = netns.replace(new RegExp(`${index}$`), 'sw');
    // With netfilter, a Linux bridge fragments large packets, whereas a switch drops them.
    const script = `file=/proc/sys/net/bridge/bridge-nf-call-iptables
      if [ -e $file ]; then echo 0 > $file; fi
      ip link set p${index} mtu ${mtu}`;
    execFileSync('nsenter', [`--net=${switchNetns}`, 'sh', '-ec', script]);
  };
  /** Returns the result of the data path port for each direction, and the codes of the findings. */
  const preflight = async (args = '') => {
    const { code, out } = await skep(`preflight ${args} --format json`);
    const { links, findings } = JSON.parse(out).readiness;
    const dataLinks = links.filter(({ port }: any) => port === 4_789);
    return {
      code,
      results: Object.fromEntries(
        dataLinks.map(({ from, to, result }: any) => [`${from.name} ${to.name}`, result]),
      ),
      findings: findings.filter((finding: any) => /PORT|PATH/.test(finding.code)),
    };
  };
  const pingFromTask = async (from: LabHost, to: LabHost, bytes: number): Promise<boolean> => {
    const task = '$(docker ps -q --filter label=com.docker.swarm.service.name=web)';
    const address = (
      await runDockerScript(to, `docker inspect -f '{{.NetworkSettings.Networks.back.IPAddress}}' ${task}`)
    ).trim();
    const ping = `docker exec ${task} ping -c 2 -W 2 -s ${bytes} ${address}`;
    return (await runDockerScript(from, `${ping} > /dev/null && echo yes || true`)).includes('yes');
  };
  const deploy = async (options = ''): Promise<void> => {
    expect(await skep(`network create ${options} back`)).toMatchObject({ code: 0 });
    await runDockerScript(
      m1,
      'docker service create -d --name web --mode global --network back --endpoint-mode dnsrr --stop-grace-period 1s bb:1 sleep 9999',
    );
    await until(() => pingFromTask(w1, w2, 56), 'tasks reach each other', 60_000);
  };
  const undeploy = async (): Promise<void> => {
    await runDockerScript(m1, 'docker service rm web');
    await until(async () => (await skep('network rm back')).code === 0, 'the network is removed');
    for (const host of [m1, w1, w2])
      await until(
        async () => !(await runDockerScript(host, 'docker network ls')).includes('back'),
        'it is gone on each host',
      );
  };

  beforeAll(async () => {
    const version = engines.kind === 'real' ? engines.version : '20.10';
    system = await startSystem({
      engines: { kind: 'real', version },
      hosts: 1,
      processes: 'server',
      env: { SKEP_NETWORK_PROBES: 'off' },
    });
    for (let count = 0; count < 2; count++)
      await system.enrol(await system.machines.addHost(), startUnitAgent);
    [m1, w1, w2] = [0, 1, 2].map((index) => at(system.members, index).host) as [LabHost, LabHost, LabHost];
    await Promise.all([m1, w1, w2].map((host) => host.importImage?.()));
    await system.formSwarm();
    skep = createAdminCli(system);
    problems = createProblemLog(system, skep);
    await deploy();
  }, 400_000);
  afterAll(() => system?.stop());

  it('a working data path is open in every direction', async () => {
    const { code, results, findings } = await preflight();
    expect({ code, findings }).toEqual({ code: 0, findings: [] });
    expect(Object.values(results)).toEqual(Array(6).fill('OPEN'));
    expect(await problems.list()).toEqual([]);
  });

  it('a blocked port is a problem with its direction, until a check clears it', async () => {
    const reopen = await drop(w2, `INPUT -s ${w1.address} -p udp --dport 4789`);
    expect(await pingFromTask(w1, w2, 56)).toBe(false);
    const { code, out } = await skep('preflight');
    expect(code).toBe(7);
    expect(out).toContain(
      `BLOCKS PORT_BLOCKED: 4789/udp of host ${w2.hostname} (${w2.address}) is FILTERED from ${w1.hostname} (${w1.address}):`,
    );
    const problem = await problems.waitFor('DATA_PATH_BLOCKED');
    expect(problem.cause).toBe(`4789/udp is blocked from ${w1.hostname} to ${w2.hostname}`);

    await system.server.kill9();
    await system.server.start();
    await until(
      async () => (await skep('host ls')).out.match(/\bConnected\b/g)?.length === 3,
      'the agents are back',
      60_000,
    );
    expect((await problems.runStep(problem.nextStep)).out).toContain('PORT_BLOCKED');
    await reopen();
    // Neither a check of other hosts, nor one of another port, nor an inconclusive one says anything about it.
    await preflight(m1.hostname);
    await preflight('--data-path-port 4790');
    expect((await preflight(`${w2.hostname} --data-path-addr ${w2.hostname}=10.88.0.77`)).code).toBe(7);
    expect(await problems.find('DATA_PATH_BLOCKED')).toEqual(problem);

    expect(await problems.runStep(problem.nextStep)).toMatchObject({ code: 0 });
    await problems.waitForNone();
    const changes = (await problems.history())
      .filter(({ id }) => id === problem.id)
      .map(({ change }) => change);
    expect(changes).toEqual(['ADDED', 'REMOVED']);
  });

  it('a filter that drops only VXLAN packets is found', async () => {
    await runOnHost(w2, 'iptables -A INPUT -p udp --dport 4789 -m u32 --u32 "0>>22&0x3C@8>>24=8" -j DROP');
    onTestFinished(async () => void (await runOnHost(w2, 'iptables -F INPUT')));
    expect(await pingFromTask(w1, w2, 56)).toBe(false);
    expect((await preflight(w2.hostname)).results[`${w1.hostname} ${w2.hostname}`]).toBe('FILTERED');
    await runOnHost(w2, 'iptables -F INPUT');
    expect((await preflight(w2.hostname)).code).toBe(0);
    await problems.waitForNone();
  });

  it('an inconclusive check prints a manual test that works', async () => {
    const { code, out } = await skep(`preflight ${w2.hostname} --data-path-addr ${w2.hostname}=10.88.0.77`);
    expect(code).toBe(7);
    const [, to, inspect = '', from, ping = ''] =
      /On (\S+), find ADDRESS: (.+?)\. On (\S+), as root: (.+?ADDRESS)\./.exec(out) ?? [];
    const [sender, receiver] = [from, to].map(
      (name) => [m1, w1, w2].find(({ hostname }) => hostname === name) ?? expect.fail(out),
    ) as [LabHost, LabHost];
    const address = (await runDockerScript(receiver, inspect)).trim();
    // The lab's hosts have ping only in busybox.
    const test = () =>
      runOnHost(
        sender,
        `${ping.replace(' ping ', ' busybox ping ').replace('ADDRESS', address)} 2>&1 || true`,
      );
    expect(await test()).toContain(' 0% packet loss');
    await drop(receiver, 'INPUT -p udp --dport 4789');
    expect(await test()).toContain('100% packet loss');
  });

  it('the sender’s own firewall is named', async () => {
    const reopen = await drop(w1, `OUTPUT -d ${m1.address} -p udp --dport 4789`);
    expect((await preflight(w1.hostname)).findings).toMatchObject([
      { remedy: `allow outgoing traffic to 4789/udp of ${m1.address} on ${w1.hostname}` },
    ]);
    const { nextStep } = await problems.waitFor('DATA_PATH_BLOCKED');
    await reopen();
    const step = await problems.runStep(nextStep);
    expect(step.code, step.out + step.err).toBe(0);
    await problems.waitForNone();
  });

  it.each([2_000, 20_000])('with %i other datagrams a second, no result is wrong', async (perSecond) => {
    const traffic = spawn('nsenter', [
      `--net=${m1.netns}`,
      process.execPath,
      '-e',
      trafficScript,
      w2.address,
      String(perSecond),
    ]);
    onTestFinished(() => void traffic.kill());
    await once(traffic.stdout, 'data');
    const measure = async (): Promise<string[]> => {
      const found: string[] = [];
      for (let round = 0; round < 3; round++) {
        const { results } = await preflight(w2.hostname);
        found.push(...[m1, w1].map(({ hostname }) => results[`${hostname} ${w2.hostname}`]));
      }
      return found;
    };
    const open = await measure();
    const reopen = await drop(w2, 'INPUT -p udp --dport 4789');
    const blocked = await measure();
    console.info(`${perSecond} datagrams a second: open ${open}; blocked ${blocked}`);
    expect(open).toContain('OPEN');
    expect(open).not.toContain('FILTERED');
    expect(blocked).toContain('FILTERED');
    expect(blocked).not.toContain('OPEN');
    expect((await problems.history()).map(({ kind }) => kind)).not.toContain('PATH_MTU_LOW');
    traffic.kill();
    await reopen();
    expect(await problems.runStep((await problems.waitFor('DATA_PATH_BLOCKED')).nextStep)).toMatchObject({
      code: 0,
    });
    await problems.waitForNone();
  });

  it('a switch port with a small MTU is a problem, until the networks fit through it', async () => {
    setSwitchPortMtu(w2, 1_400);
    onTestFinished(() => setSwitchPortMtu(w2, 1_500));
    expect([await pingFromTask(w1, w2, 56), await pingFromTask(w1, w2, 1_400)]).toEqual([true, false]);
    expect(await preflight()).toMatchObject({
      code: 7,
      findings: [{ code: 'PATH_MTU_LOW', severity: 'BLOCKS' }],
    });
    const { cause, nextStep } = await problems.waitFor('PATH_MTU_LOW');
    expect(cause).toContain('they send packets of 1500 bytes, but the MTU is 1400');
    expect(cause).toContain(`from ${m1.hostname}, ${w1.hostname} to ${w2.hostname}`);
    expect(cause).toContain(`from ${w2.hostname} to ${m1.hostname}, ${w1.hostname}`);

    await undeploy();
    await deploy(/--opt \S+\d/.exec(nextStep.text)?.[0]);
    expect(await pingFromTask(w1, w2, 1_400)).toBe(true);
    expect(await problems.runStep(nextStep)).toMatchObject({ code: 0 });
    await problems.waitForNone();
  });

  it('network create warns of hosts with a low MTU', async () => {
    expect((await skep('network create --dry-run wide')).err).not.toContain('MTU');
    await runOnHost(w1, 'ip link set eth0 mtu 1350');
    onTestFinished(async () => void (await runOnHost(w1, 'ip link set eth0 mtu 1500')));
    const warning = await until(async () => {
      const { out, err } = await skep('network create --dry-run wide');
      return /MTU_LOW.*|this network sends.*/.exec(out + err)?.[0];
    }, 'the agent has reported its MTU');
    expect(warning).toContain(`${w1.hostname} (1350)`);
    const { out, err } = await skep(`network create --dry-run ${/--opt \S+\d/.exec(warning)?.[0]} wide`);
    expect(out + err).not.toContain('MTU');
  });

  it('blocked gossip is one problem that names the node, also across restarts of agent and server', async () => {
    const reopen = await drop(
      w2,
      ...['INPUT', 'OUTPUT'].flatMap((chain) =>
        ['tcp', 'udp'].map((protocol) => `${chain} -p ${protocol} --dport 7946`),
      ),
    );
    const problem = await problems.waitFor('GOSSIP_BROKEN', 240_000);
    expect(await problems.list()).toEqual([problem]);
    expect(problem.what).toBe(`overlay networks of test do not reach ${w2.hostname}`);
    expect(problem.cause).toContain(
      `7946 does not work between ${w2.hostname} and ${m1.hostname}, ${w1.hostname}`,
    );
    await at(system.members, 2).agent.start();
    await system.server.stop();
    await system.server.start();
    await until(
      async () =>
        (await problems.runStep(problem.nextStep)).out.includes(`open 7946/tcp on host ${w2.hostname}`),
      'the step names the port',
      60_000,
    );
    await reopen();
    await problems.waitForNone(180_000);
    const changes = (await problems.history()).filter(
      ({ kind, change }) => kind === 'GOSSIP_BROKEN' && change !== 'UPDATED',
    );
    expect(changes.map(({ change }) => change)).toEqual(['ADDED', 'REMOVED']);
  }, 600_000);

  it('a check of a node that is cut off leaves no problem behind', async () => {
    const reopen = await drop(
      w2,
      ...[m1, w1].flatMap(({ address }) => [`INPUT -s ${address}`, `OUTPUT -d ${address}`]),
    );
    expect((await preflight(w2.hostname)).code).toBe(7);
    const { nextStep } = await problems.waitFor('NODE_DOWN', 60_000);
    expect((await problems.runStep(nextStep)).out).toContain('4789/udp');
    expect(await problems.find('DATA_PATH_BLOCKED')).toBeFalsy();
    await reopen();
    await problems.waitForNone(120_000);
    await until(() => pingFromTask(w1, w2, 56), 'tasks reach each other again', 120_000);
  }, 400_000);
});
