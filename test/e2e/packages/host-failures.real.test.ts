// An ephemeral host with systemd and a disk of its own loses power, fills its disk and shuts down.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../../lab/engines/lab.ts';
import { type AgentProcess, startAgent } from '../../../lab/processes.ts';
import { type BareServer, startBareServer } from '../../support/bare-hosts.ts';
import {
  bootMachineWithDisk,
  getSystemdSkipReason,
  type MachineWithDisk,
} from '../../support/booted-machine.ts';
import { listNodes } from '../../support/docker.ts';
import { connectToLabServer, type LabServerClient } from '../../support/lab-server-client.ts';
import { until } from '../../support/until.ts';
import { waitForProblemToEnd } from '../../support/wait-for-problem.ts';

// The agent reports the disk of /var/lib/docker. The engine itself has its data on the lab host.
const prepareMachine = `
rm -f /usr/bin/node /usr/local/bin/node /usr/local/bin/skep-agent
mkdir -p /var/lib/docker
getent group docker || groupadd --system docker
chgrp docker /run/engine/docker.sock
chmod 660 /run/engine/docker.sock
sync -f /var/lib
`;
const state = '/var/lib/skep-agent';
const installedFiles = [
  `${state}/bin/node`,
  `${state}/bin/agent.cjs`,
  `${state}/install-line`,
  '/etc/systemd/system/skep-agent.service',
  '/usr/local/bin/skep-agent',
].join(' ');

describe.skipIf(getSystemdSkipReason() !== null)('a host with a disk of its own', () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-failures-'));
  let lab: Lab;
  let manager: LabHost;
  let worker: LabHost;
  let managerAgent: AgentProcess;
  let machine: MachineWithDisk;
  let running: BareServer;
  let server: LabServerClient;
  let installCommand: string;
  let hostId: string;

  const createInstallCommand = async (): Promise<string> => {
    const { createEnrolment } = await server.graphql(
      'mutation { createEnrolment(input: { join: { cluster: "production", ephemeralMinutes: 60 } }) { installCommand } }',
    );
    return createEnrolment.installCommand;
  };
  const prune = () => server.perform('pruneHosts', { hosts: [hostId], allImages: true, waitSeconds: 60 });
  const paste = (command: string): Promise<string> => machine.type(`${command} || echo "exit $?"`);
  const waitForStatus = (status: string): Promise<unknown> =>
    until(
      async () => {
        const { host } = await server.graphql('query($id: ID!) { host(id: $id) { status } }', {
          id: hostId,
        });
        return host.status === status;
      },
      `the host is ${status}`,
      60_000,
    );
  const stopAgent = async (): Promise<void> => {
    await machine.type('systemctl stop skep-agent');
    await waitForStatus('DISCONNECTED');
  };

  beforeAll(async () => {
    const prefix = createProcessPrefix('hf');
    lab = createLab({ dir: getLabFolder(), prefix, subnet: '10.79.0' });
    [manager, worker] = await Promise.all([
      lab.addHost({ version: '20.10' }),
      lab.addHost({ version: '20.10' }),
    ]);
    machine = await bootMachineWithDisk(worker, {
      group: `skep-${prefix}/booted`,
      mounts: [],
      diskBytes: 512 * 2 ** 20,
    });
    await machine.type(prepareMachine);
    const { netns, address } = manager;
    running = await startBareServer({ netns, address, dataDir: join(folder, 'data') });
    server = await connectToLabServer(lab, manager, running.key);
    managerAgent = await startAgent({
      dir: folder,
      host: manager,
      server: `wss://${address}:4000/agent`,
      enrolment: (await server.perform('createEnrolment', {})).payload.secret,
    });
    const init = { host: await server.waitForHost(manager.hostname), name: 'production', waitSeconds: 60 };
    expect(await server.perform('initCluster', init)).toMatchObject({ state: 'SUCCEEDED' });
    installCommand = await createInstallCommand();
  }, 300_000);

  afterAll(async () => {
    await managerAgent?.end();
    await server?.close();
    await running?.stop();
    await lab?.down();
    machine?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  it('returns after a power cut right after the install', async () => {
    expect(await paste(installCommand)).toMatch(/This host has joined its cluster.\n$/);
    await machine.cutPowerAndBoot();
    hostId = await server.waitForHost(worker.hostname);
    expect(await machine.type(`find ${installedFiles} -empty`)).toBe('');
    await until(
      () => machine.type('journalctl --unit skep-agent --output cat | grep "attached to the server"'),
      'the agent has connected after the boot',
      60_000,
    );
    expect(await machine.type(`ls ${state}/`)).not.toContain('enrolment');
  });

  it('repairs the empty files that a power cut left of an earlier installer', async () => {
    await stopAgent();
    await machine.type(`truncate --size 0 ${installedFiles} /etc/skep/agent.env; systemctl daemon-reload`);
    expect(await paste(await createInstallCommand())).toMatch(
      /another install command added this host.*\nexit 1\n$/,
    );
    expect(await paste(installCommand)).toMatch(/This host has joined its cluster.\n$/);
    expect(await machine.type(`find ${installedFiles} -empty`)).toBe('');
    expect(await machine.type('/usr/local/bin/skep-agent --version')).toMatch(/\d+\.\d+\.\d+/);
  });

  it('keeps the problem of a full disk while the agent is stopped', async () => {
    // The journal needs a second command, so that its compaction has something to write.
    expect(await prune()).toMatchObject({ state: 'SUCCEEDED' });
    machine.fillDisk();
    expect(await machine.type('df --output=avail /var/lib | tail -n 1')).toMatch(/^ *0\n$/);
    const readSince = async (): Promise<string | undefined> => {
      const { problems } = await server.graphql('{ problems { kind since } }');
      return problems.find(({ kind }: { kind: string }) => kind === 'DISK_FULL')?.since;
    };
    const since = await until(readSince, 'the disk is a problem', 120_000);
    await stopAgent();
    expect(await readSince()).toBe(since);
    await machine.type('systemctl start skep-agent');
    await waitForStatus('CONNECTED');
    // A problem that had ended meanwhile would be missing, or have a later start.
    expect(await readSince()).toBe(since);
  });

  it('starts and prunes on the full disk, with a journal that it cannot compact', async () => {
    await stopAgent();
    await machine.type(`
      cd ${state}
      sed -E '1,4s/"at":1[0-9]{3}/"at":1000/' journal.jsonl > /tmp/aged
      grep -q '"at":1000' /tmp/aged
      dd if=/tmp/aged of=journal.jsonl conv=notrunc
      systemctl start skep-agent`);
    await waitForStatus('CONNECTED');
    expect(await machine.type('journalctl --unit skep-agent --output cat')).toContain('not be compacted');
    await worker.importImage();
    // These need more than the rest of the journal's last block.
    for (let count = 0; count < 15; count++) expect(await prune()).toMatchObject({ state: 'SUCCEEDED' });
    expect(await worker.exec(['docker', 'images', '--quiet'])).toBe('');
  });

  it('names the disk when the journal has no reserve, and recovers once there is space', async () => {
    await stopAgent();
    await machine.type(`
      cd ${state}
      truncate --size "$(tr -d '\\t' < journal.jsonl | wc -c)" journal.jsonl
      systemctl start skep-agent`);
    await waitForStatus('CONNECTED');
    const { failure } = await until(async () => {
      const operation = await prune();
      return operation.state === 'SUCCEEDED' ? null : operation;
    }, 'the last block of the journal is full');
    expect(failure.code).toBe('JOURNAL_FAILED');
    expect(failure.message).toContain(`the disk that holds ${state} is full`);
    expect(await machine.type(/as root: (.*)$/.exec(failure.message)?.[1] ?? 'false')).toMatch(
      /M\t\/var\/lib/,
    );

    await machine.type('rm /var/lib/filler; sync -f /var/lib');
    expect(await prune()).toMatchObject({ state: 'SUCCEEDED' });
    await waitForProblemToEnd(server, 'DISK_FULL');
  });

  it('leaves at a shutdown, even if the signal that announces it never arrives', async () => {
    await machine.type(`
      sed -i 's/kill -USR2/true/' /etc/systemd/system/skep-agent.service
      systemctl daemon-reload`);
    // The shell can be ended by the shutdown that it starts.
    await machine.type('systemctl --no-block poweroff').catch(() => undefined);
    await until(async () => (await listNodes(manager)).length === 1, 'the node is removed', 60_000);
  });
});
