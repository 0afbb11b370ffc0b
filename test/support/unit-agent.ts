// Runs the built agent under the shipped systemd unit, as its unprivileged user, on a machine that is booted
// next to a real lab host. Pass `startUnitAgent` as `launchAgent` to `startSystem` or to `system.enrol`.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { fileURLToPath } from 'node:url';
import type { LabHost as RealHost } from '../../lab/engines/host.ts';
import type { AgentProcess, startAgent } from '../../lab/processes.ts';
import { type BootedMachine, bootMachine } from './booted-machine.ts';
import { until } from './until.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Returns the local folder that a real host mounts at /var/lib/docker. */
const getDataFolder = (host: RealHost): string => join(dirname(dirname(host.logPath)), 'data');

/** The unit's user can neither enter the test's folder nor reach its network, so the server's socket is relayed. */
export const relayServerSocket = async (serverUrl: string, path: string): Promise<Server> => {
  const target = /^ws\+unix:(.+):\/agent$/.exec(serverUrl)?.[1];
  if (target === undefined) throw new Error(`${serverUrl} is not a Unix socket`);
  const relay = createServer((socket) => pipeline(socket, connect(target), socket, () => undefined));
  await once(relay.listen(path), 'listening');
  chmodSync(path, 0o666);
  return relay.unref();
};

export type UnitAgent = AgentProcess & { machine: BootedMachine };

/** Powering the host off ends the agent for good. Its log is in `logPath`. */
export const startUnitAgent: typeof startAgent = async ({ server, enrolment, env = {}, ...options }) => {
  const host = options.host as RealHost;
  const socketFolder = dirname(host.socketPath);
  const dataFolder = getDataFolder(host);
  const machine = await bootMachine(host, {
    group: `skep-${basename(dirname(socketFolder))}/booted${host.index}`,
    mounts: [root, dataFolder],
  });
  const relay = await relayServerSocket(server, join(socketFolder, 'server.sock'));
  const logPath = join(machine.folder, 'agent.log');
  const settings = Object.entries({
    SKEP_AGENT_SERVER: 'ws+unix:/run/engine/server.sock:/agent',
    SKEP_AGENT_ALLOW: 'default,services',
    SKEP_AGENT_ENROLMENT: enrolment,
    ...env,
  }).flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${value}`]));
  // The drop-in only redirects the output, which systemd opens before it drops privileges.
  await machine.type(`
    hostname '${host.hostname}'
    [ -x /usr/bin/node ] || [ -x /usr/local/bin/node ] || install '${process.execPath}' /usr/local/bin/node
    mkdir -p /usr/local/lib/skep-agent /var/lib/docker /etc/skep /etc/systemd/system/skep-agent.service.d
    install -m 644 '${join(root, 'dist/agent.cjs')}' /usr/local/lib/skep-agent/agent.cjs
    printf '#!/bin/sh\\nexec node /usr/local/lib/skep-agent/agent.cjs\\n' > /usr/local/bin/skep-agent
    chmod 755 /usr/local/bin/skep-agent
    mount --bind '${dataFolder}' /var/lib/docker
    getent group docker || groupadd --system docker
    (umask 077; printf '%s\\n' ${settings.map((line) => `'${line}'`).join(' ')} > /etc/skep/agent.env)
    install -m 644 '${join(root, 'packages/systemd/skep-agent.service')}' /etc/systemd/system/
    printf '[Service]\\nStandardOutput=append:${logPath}\\n' > /etc/systemd/system/skep-agent.service.d/log.conf
    systemctl daemon-reload
  `);
  let pid = 0;
  const readPid = async (): Promise<number> =>
    Number(await machine.type('systemctl show --property MainPID --value skep-agent'));
  const systemctl = async (args: string): Promise<void> => {
    await machine.type(`systemctl ${args} skep-agent`);
  };
  const start = async (): Promise<void> => {
    // An engine that restarts creates its socket anew, so start the agent again afterwards.
    await machine.type('chgrp docker /run/docker.sock; chmod 660 /run/docker.sock');
    await systemctl('restart');
    await until(async () => {
      pid = await readPid();
      const status = await machine.type(`cat /proc/${pid}/status`);
      return /^Uid:\t(?!0\t)\d+/m.test(status) && /^CapEff:\t0+$/m.test(status);
    }, 'the agent runs without privileges');
  };
  await start();
  const agent: UnitAgent = {
    machine,
    stateDir: join(dirname(machine.folder), 'lib/private/skep-agent'),
    logPath,
    /** This is its pid inside the machine. */
    pid: () => pid,
    whenEnded: async () => {
      await until(async () => (await readPid()) !== pid, 'the agent has ended');
      return { code: null, signal: null };
    },
    kill9: () => systemctl('kill --signal KILL'),
    stop: () => systemctl('stop'),
    start,
    end: async () => {
      // The machine is gone if its host was powered off.
      await systemctl('stop').catch(() => undefined);
      relay.close();
      machine.remove();
    },
  };
  return agent;
};

/** Like `startUnitAgent`, but first gives the host an empty disk of this size for Docker's data. */
export const startUnitAgentOnDisk =
  (diskBytes: number): typeof startAgent =>
  async (options) => {
    const host = options.host as RealHost;
    await host.powerOff();
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskBytes},mode=710`, 'tmpfs', getDataFolder(host)]);
    try {
      await host.start();
      return await startUnitAgent(options);
    } finally {
      // The host and the machine keep their own mounts of it, so nothing is left if the test is killed.
      execFileSync('umount', ['--lazy', getDataFolder(host)]);
    }
  };
