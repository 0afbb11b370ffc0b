// Runs the install command on real hosts: with systemd over an agent of an earlier release, in a container
// over a containerized agent, and in a container on a host that has only Docker, a shell and curl.
import { execFileSync, spawn } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../../lab/engines/lab.ts';
import { at } from '../../support/at.ts';
import {
  type BareServer,
  copyToHost,
  hostDataDir,
  installCurl,
  pasteOnHost,
  startBareServer,
} from '../../support/bare-hosts.ts';
import { type BootedMachine, bootMachine, getSystemdSkipReason } from '../../support/booted-machine.ts';
import { readShellBlocks, runScriptOn } from '../../support/doc-commands.ts';
import { connectToLabServer, type LabServerClient } from '../../support/lab-server-client.ts';
import { extractReleaseProgram, newestRelease } from '../../support/releases.ts';
import { skepFile } from '../../support/skep.ts';
import { until } from '../../support/until.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));

const [addOne = '', addMany = ''] = readShellBlocks('docs/start/connect.md', '## Add hosts');
const [uninstall = '', uninstallContainer = ''] = readShellBlocks(
  'docs/start/connect.md',
  '## Uninstall an agent',
);
const [addUpdate = ''] = readShellBlocks('docs/start/connect.md', '## Update agents');

describe.skipIf(getSystemdSkipReason() !== null)('the install command, on real engines 20.10', () => {
  let lab: Lab;
  let hosts: LabHost[];
  let folder: string;
  let machine: BootedMachine;
  let running: BareServer;
  let server: LabServerClient;
  let skepEnv: NodeJS.ProcessEnv;
  const host = (index: number): LabHost => at(hosts, index);

  /** Types a command of the manual. @returns its standard output */
  const type = (line: string): string =>
    execFileSync(
      'nsenter',
      [`--net=${host(0).netns}`, process.execPath, skepFile, ...line.trim().split(' ').slice(1)],
      { encoding: 'utf8', env: skepEnv, stdio: ['ignore', 'pipe', 'pipe'] },
    ).trim();
  const agentOf = async (name: string): Promise<{ id: string; status: string; agentVersion: string }> => {
    const { hosts: page } = await server.graphql(
      '{ hosts { edges { node { id name status agentVersion engine { id } } } } }',
    );
    return page.edges.find(({ node }: any) => node.name === name)?.node;
  };
  const isConnected = (name: string): Promise<unknown> =>
    until(async () => (await agentOf(name))?.status === 'CONNECTED', `${name} is connected`, 60_000);

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'skep-add-'));
    lab = createLab({ dir: getLabFolder(), prefix: createProcessPrefix('ah'), subnet: '10.84.0' });
    hosts = await Promise.all([0, 1, 2].map(() => lab.addHost({ version: '20.10' })));
    hosts.sort((a, b) => a.index - b.index);
    machine = await bootMachine(host(0), {
      group: `skep-${createProcessPrefix('ah')}/booted`,
      mounts: [root],
    });
    await installCurl(hosts.slice(1));
    const { netns, address } = host(0);
    running = await startBareServer({ netns, address, dataDir: join(folder, 'data') });
    skepEnv = {
      ...process.env,
      SKEP_SERVER: `https://${address}:4000`,
      SKEP_KEY: running.key,
      NODE_EXTRA_CA_CERTS: join(folder, 'data/tls-certificate.pem'),
    };
    server = await connectToLabServer(lab, host(0), running.key);
    await server.waitUntilReady();
  }, 300_000);

  afterAll(async () => {
    await server?.close();
    await running?.stop();
    await lab?.down();
    machine?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  it('upgrades an agent of the last release under systemd, which stays the same host', async () => {
    const secret = type('skep host enrol booted');
    extractReleaseProgram(newestRelease, 'agent.cjs', machine.folder);
    await machine.type(`
      getent group docker || groupadd --system docker
      chgrp docker /run/docker.sock
      chmod 660 /run/docker.sock
      { echo '#!/usr/bin/env node'; cat agent.cjs; } > /usr/local/bin/skep-agent
      chmod 755 /usr/local/bin/skep-agent
      install -D -m 600 /dev/stdin /etc/skep/agent.env <<'END'
SKEP_AGENT_SERVER=wss://${host(0).address}:4000/agent
SKEP_AGENT_ENROLMENT=${secret}
SKEP_AGENT_ALLOW=default
END
      cp ${root}/packages/systemd/skep-agent.service /etc/systemd/system/
      systemctl daemon-reload
      systemctl enable --now skep-agent`);
    await isConnected('booted');
    const before = await agentOf('booted');

    const output = await machine.type(type('skep host add'));
    expect(output).toContain('The agent runs');
    expect(await machine.type('systemctl cat skep-agent')).toContain('/var/lib/skep-agent/bin/agent.cjs');
    await isConnected('booted');
    expect((await agentOf('booted')).id).toBe(before.id);
    // What the host allows is for the host to say, and the secret has gone.
    const settings = await machine.type('cat /etc/skep/agent.env');
    expect(settings).toContain('SKEP_AGENT_ALLOW=default\n');
    expect(settings).not.toContain('skep_enr_');

    const pid = await machine.type('systemctl show --property MainPID --value skep-agent');
    await machine.type('systemctl kill --signal KILL skep-agent');
    await until(
      async () =>
        !['0\n', pid].includes(await machine.type('systemctl show --property MainPID --value skep-agent')),
      'it runs again',
      60_000,
    );
    await isConnected('booted');
  });

  it('runs the agent in a restarting container on a host without systemd and Node', async () => {
    const line = type(`${addMany.trim()} plain`);
    const used = line.replace(/skep_enr_\w+/, 'skep_enr_000000000000');
    // Twenty slow readers take all the downloads of Node that the server allows at a time.
    const downloads = mkdtempSync(join(folder, 'downloads-'));
    const readers = spawn('nsenter', [
      `--net=${host(0).netns}`,
      ...['curl', '--silent', '--insecure', '--parallel', '--parallel-immediate', '--limit-rate', '1k'],
      ...['--output', `${downloads}/#1`, `https://${host(0).address}:4000/agent/install/node?[1-20]`],
    ]);
    onTestFinished(() => void readers.kill());
    await until(() => readdirSync(downloads).length === 20, 'the server is busy');
    const output = (): string => readFileSync(join(dirname(host(1).socketPath), 'line.log'), 'utf8');
    const refused = pasteOnHost(host(1), `(${used}) 2> /run/skep/line.log || true`);
    await until(() => output().includes('503'), 'the host has to wait', 60_000);
    readers.kill();
    await refused;
    expect(output()).toContain('Not enrolled: the enrolment secret is unknown');
    expect(await pasteOnHost(host(1), line)).toContain('The agent runs');
    await isConnected('plain');
    expect(
      await runScriptOn(host(1), `cat ${hostDataDir}/etc/agent.env; ls ${hostDataDir}/agent`),
    ).not.toMatch(/skep_enr_|^enrolment$/m);
    const pidOf = (): Promise<string> =>
      runScriptOn(host(1), "docker inspect --format '{{.State.Pid}}' skep-agent");
    const pid = await pidOf();
    await runScriptOn(host(1), `kill -KILL ${pid}`);
    await until(async () => !['0\n', pid].includes(await pidOf()), 'it runs again', 60_000);
    await isConnected('plain');
    // Again, for the same host.
    await pasteOnHost(host(1), line);
    await isConnected('plain');
    expect((await server.graphql('{ hosts { totalCount } }')).hosts.totalCount).toBe(2);
  });

  it('both agents report host usage, and the one in a container also reports task usage', async () => {
    const usageOf = async (name: string): Promise<Record<string, number | null>> => {
      const { hosts: page } = await server.graphql(
        '{ hosts { edges { node { name usage { cpuPercent memoryUsedBytes receivedBytesPerSecond diskUsedBytes } } } } }',
      );
      return page.edges.find(({ node }: any) => node.name === name)?.node.usage ?? {};
    };
    const known = expect.any(Number);
    const all = { cpuPercent: known, memoryUsedBytes: known, receivedBytesPerSecond: known };
    // The booted machine has the engine’s socket, and not its disk.
    await until(async () => {
      expect(await usageOf('booted')).toMatchObject(all);
      expect(await usageOf('plain')).toMatchObject({ ...all, diskUsedBytes: known });
      return true;
    }, 'all is known of both');
    await host(1).importImage();
    await runScriptOn(
      host(1),
      'docker swarm init --advertise-addr 127.0.0.1; docker service create --detach --name idle bb:1 sleep 1000',
    );
    await until(
      async () => {
        const { nodes } = await server.graphql(
          '{ nodes { edges { node { tasks { usage { memoryUsedBytes } } } } } }',
        );
        return nodes.edges[0]?.node.tasks?.[0]?.usage?.memoryUsedBytes > 0;
      },
      'the task is known',
      60_000,
    );
  });

  it('upgrades an agent of the last release in a container, which stays the same host', async () => {
    const old = join(folder, 'old');
    mkdirSync(old);
    extractReleaseProgram(newestRelease, 'agent.cjs', old);
    copyFileSync(process.execPath, join(old, 'node'));
    await copyToHost(host(2), old, 'old');
    await runScriptOn(
      host(2),
      `head -c 10240 /dev/zero | docker import - old-agent
      docker run --detach --name skep-agent --restart always --network host --cap-drop ALL \\
        --volume /var/run/docker.sock:/var/run/docker.sock --volume skep-agent:/var/lib/skep-agent \\
        --volume ${hostDataDir}/old:/old --volume /usr:/usr:ro --volume /lib:/lib:ro --volume /lib64:/lib64:ro \\
        --env SKEP_AGENT_SERVER=wss://${host(0).address}:4000/agent \\
        --env SKEP_AGENT_ENROLMENT=${type('skep host enrol contained')} \\
        old-agent /old/node /old/agent.cjs`,
    );
    await isConnected('contained');
    const before = await agentOf('contained');
    expect(await pasteOnHost(host(2), type(addUpdate))).toContain('moving the agent out of its container');
    await isConnected('contained');
    expect((await agentOf('contained')).id).toBe(before.id);
    expect(await runScriptOn(host(2), `cat ${hostDataDir}/etc/agent.env`)).not.toContain('skep_enr_');

    // As an older one would be: the server replaces it.
    await runScriptOn(
      host(2),
      `echo '// older' >> ${hostDataDir}/agent/bin/agent.cjs; docker restart skep-agent`,
    );
    await isConnected('contained');
    // The other host has full access, which includes updates.
    expect(type('skep host update')).toBe('contained\nplain');
    expect(await runScriptOn(host(2), `tail -n 1 ${hostDataDir}/agent/bin/agent.cjs`)).not.toContain('older');
  });

  it('behind a proxy, names a certificate that the agent does not trust, and passes on curl’s CA', async () => {
    const restartServer = async (env: NodeJS.ProcessEnv): Promise<void> => {
      await running.stop();
      const { netns, address } = host(0);
      running = await startBareServer({ netns, address, dataDir: join(folder, 'data'), env });
    };
    // The server's own certificate stands in for that of a proxy with a private CA.
    await restartServer({ SKEP_BEHIND_PROXY: 'yes' });
    onTestFinished(() => restartServer({}));
    const line = type(addOne);
    const shared = dirname(host(1).socketPath);
    copyFileSync(join(folder, 'data/tls-certificate.pem'), join(shared, 'ca.pem'));

    // The script cannot see this setting of curl, so the enrolled agent does not get it.
    await runScriptOn(host(1), 'echo cacert=/run/skep/ca.pem > /run/skep/.curlrc');
    const refused = await pasteOnHost(host(1), `export CURL_HOME=/run/skep; ${line} || echo "exit $?"`);
    expect(refused).toMatch(/Not connected: self-signed certificate.*SKEP_AGENT_CA_FILE.*\nexit 1\n$/);
    expect((await agentOf('plain')).status).toBe('DISCONNECTED');

    const trusted = await pasteOnHost(host(1), `export CURL_CA_BUNDLE=/run/skep/ca.pem; ${line}`);
    expect(trusted).toContain('is connected to the server');
    expect((await agentOf('plain')).status).toBe('CONNECTED');
  });

  it('reports when the agent does not run in its container', async () => {
    await runScriptOn(host(1), `echo SKEP_AGENT_LOG_LEVEL=loud >> ${hostDataDir}/etc/agent.env`);
    expect(await pasteOnHost(host(1), `${type(addOne)} || echo "exit $?"`)).toMatch(
      /skep-agent: SKEP_AGENT_LOG_LEVEL.*\nskep: The agent does not run.*\nexit 1\n$/,
    );
  });

  it('the agent can be uninstalled as documented', async () => {
    await machine.type(uninstall);
    expect(await machine.type('ls /var/lib /var/lib/private /etc/skep')).not.toMatch(/skep-agent|agent.env/);
    const here = uninstallContainer
      .replace('/var/lib/skep-agent', `${hostDataDir}/agent`)
      .replace('/etc/skep', `${hostDataDir}/etc`);
    await runScriptOn(host(1), here);
    const left = 'docker ps --all --quiet --filter name=skep-agent; docker images --quiet skep-agent-host';
    expect(await runScriptOn(host(1), `${left}; ls ${hostDataDir}`)).toBe('etc\ntools\n');
  });
});
