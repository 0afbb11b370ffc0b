// Runs the examples of docs/nodes/autoscaling.md on real engines: the playbook with Debian's Ansible on a host with systemd,
// and the commands of the cloud-init file on a host whose agent runs in a container. cloud-init itself only validates
// the file. The spot notice is never run, because it contacts a cloud's metadata address.
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import type { LabHost } from '../../../lab/engines/host.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../../lab/engines/lab.ts';
import { at } from '../../support/at.ts';
import {
  type BareServer,
  hostDataDir,
  installCurl,
  pasteOnHost,
  startBareServer,
} from '../../support/bare-hosts.ts';
import { type BootedMachine, bootMachine, getSystemdSkipReason } from '../../support/booted-machine.ts';
import { readShellBlocks, runScriptOn } from '../../support/doc-commands.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { connectToLabServer, type LabServerClient } from '../../support/lab-server-client.ts';
import { skepFile } from '../../support/skep.ts';
import { until } from '../../support/until.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const readExample = (name: string): string => readFileSync(join(root, 'docs/examples', name), 'utf8');
const [createLine = ''] = readShellBlocks(
  'docs/nodes/autoscaling.md',
  '## Create an install command that joins',
);
const [removeIdentity = ''] = readShellBlocks('docs/nodes/autoscaling.md', '## Build a machine image');

describe.skipIf(getSystemdSkipReason() !== null)('docs/nodes/autoscaling.md, on real engines 20.10', () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-machines-'));
  const tools = join(getLabFolder(), 'tools/provisioning');
  let lab: Lab;
  let manager: LabHost;
  let withSystemd: LabHost;
  let withContainer: LabHost;
  let machine: BootedMachine;
  let running: BareServer;
  let server: LabServerClient;
  let line: string;

  const skep = (command: string): string =>
    execFileSync(
      'nsenter',
      [`--net=${manager.netns}`, process.execPath, skepFile, ...command.trim().split(' ').slice(1)],
      {
        cwd: folder,
        encoding: 'utf8',
        stdio: ['ignore', 'pipe', 'pipe'],
        env: {
          ...process.env,
          SKEP_SERVER: `https://${manager.address}:4000`,
          SKEP_KEY: running.key,
          NODE_EXTRA_CA_CERTS: join(folder, 'data/tls-certificate.pem'),
        },
      },
    ).trim();
  /** The tools run inside the booted machine, whose changes and network are its own. */
  const runTool = (command: string): Promise<string> =>
    machine.type(`/usr/bin/python3 ${tools}/usr/bin/${command} < /dev/null || echo "exit $?"`, {
      env: { PYTHONPATH: `${tools}/usr/lib/python3/dist-packages`, LC_ALL: 'C.UTF-8' },
    });
  const runPlaybook = (): Promise<string> => runTool('ansible-playbook -i inventory add-workers.yml');
  const fillCloudConfig = (): string => readExample('cloud-init.yml').replace(/\$\{install_command\}/, line);
  const expectWorker = async ({ hostname }: LabHost): Promise<void> =>
    expect((await createEngineApi(manager).nodes())[hostname]).toMatchObject({
      Spec: { Role: 'worker', Availability: 'active', Labels: { pool: 'web' } },
      Status: { State: 'ready' },
    });
  /** Starts a command on the host without systemd. Its output ends with its exit code. */
  const startOnHost = (command: string) => {
    const log = join(dirname(withContainer.socketPath), 'line.log');
    rmSync(log, { force: true });
    const read = (): string => (existsSync(log) ? readFileSync(log, 'utf8') : '');
    const ended = pasteOnHost(
      withContainer,
      `{ { ${command}; } && echo 'exit 0' || echo "exit $?"; } > /run/skep/line.log 2>&1`,
    ).then(read);
    const waitFor = (text: string) =>
      until(() => expect(read()).toContain(text) ?? true, `the line prints "${text}"`, 120_000);
    return { ended, waitFor };
  };

  beforeAll(async () => {
    execFileSync('sh', [join(root, 'lab/engines/unpack-tools.sh'), tools]);
    const prefix = createProcessPrefix('am');
    lab = createLab({ dir: getLabFolder(), prefix, subnet: '10.66.0' });
    const hosts = await Promise.all([0, 1, 2].map(() => lab.addHost({ version: '20.10' })));
    hosts.sort((a, b) => a.index - b.index);
    [manager, withSystemd, withContainer] = [at(hosts, 0), at(hosts, 1), at(hosts, 2)];
    machine = await bootMachine(withSystemd, { group: `skep-${prefix}/booted`, mounts: [tools] });
    await machine.type(`
      getent group docker || groupadd --system docker
      chgrp docker /run/docker.sock
      chmod 660 /run/docker.sock`);
    await installCurl([manager, withContainer]);
    const { netns, address } = manager;
    running = await startBareServer({ netns, address, dataDir: join(folder, 'data') });
    server = await connectToLabServer(lab, manager, running.key);
    await pasteOnHost(manager, skep('skep host add'));
    await server.waitForHost(manager.hostname);
    skep(`skep swarm init --host ${manager.hostname} --name production`);
    skep(createLine);
    line = readFileSync(join(folder, 'install.sh'), 'utf8').trim();
  }, 600_000);

  afterAll(async () => {
    await server?.close();
    await running?.stop();
    await lab?.down();
    machine?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  it('the cloud-init file is valid', async () => {
    writeFileSync(join(machine.folder, 'valid.yml'), fillCloudConfig());
    writeFileSync(join(machine.folder, 'invalid.yml'), fillCloudConfig().replace('content:', 'text:'));
    expect(await runTool('cloud-init schema --config-file valid.yml')).toMatch(/^Valid .*valid.yml\n$/m);
    expect(await runTool('cloud-init schema --config-file invalid.yml')).toMatch(/'text'.*exit 1\n$/s);
  });

  it('the playbook shows why a line failed, then joins the host, and then changes nothing', async () => {
    const save = (name: string, text: string): void => writeFileSync(join(machine.folder, name), text);
    copyFileSync(join(root, 'docs/examples/add-workers.yml'), join(machine.folder, 'add-workers.yml'));
    save(
      'inventory',
      '[workers]\nbooted ansible_connection=local ansible_python_interpreter=/usr/bin/python3\n',
    );
    save('install.sh', line.replace(/sha256\/\/\S+/, `sha256//${'A'.repeat(43)}=`));
    const refused = await runPlaybook();
    expect(refused).toMatch(/pinned public key.*failed=1.*exit 2\n$/s);
    save('install.sh', `${line}\n`);
    const joined = await runPlaybook();
    expect(joined).toMatch(/changed=1 .*failed=0 .*ignored=0/);
    await expectWorker(withSystemd);
    const readPid = (): Promise<string> =>
      machine.type('systemctl show --property MainPID --value skep-agent');
    const pid = await readPid();
    expect(await runPlaybook()).toMatch(/changed=0 .*failed=0 .*ignored=0/);
    expect(await readPid()).toBe(pid);
    const journal = await machine.type('journalctl --output cat');
    expect(`${refused}${joined}${journal}`).not.toContain(/SKEP_ENROL=\w+\.([\w-]+)/.exec(line)?.[1]);
  });

  it('under systemd, the line can run again, and systemd did not have to move the agent’s folder', async () => {
    const before = Object.keys(await createEngineApi(manager).nodes());
    expect(await machine.type(line)).toMatch(/This host has joined its cluster.\n$/);
    expect(Object.keys(await createEngineApi(manager).nodes())).toEqual(before);
    await expectWorker(withSystemd);
    // SELinux forbids that move.
    const journal = await machine.type('journalctl --output cat --unit skep-agent');
    expect(journal).toContain('attached to the server');
    expect(journal).not.toMatch(/migrating/i);
  });

  it('the line installs the command with which an ephemeral host leaves', async () => {
    await machine.type('/usr/local/bin/skep-agent leave --deadline 90s');
    await until(
      async () => !(withSystemd.hostname in (await createEngineApi(manager).nodes())),
      'the node is removed',
    );
  });

  it('the commands of the cloud-init file wait for Docker and for the cluster, and can run again', async () => {
    const { write_files: files, runcmd } = parse(fillCloudConfig());
    // Lab hosts share /root.
    writeFileSync(join(dirname(withContainer.socketPath), 'skep-install.sh'), files[0].content);
    const command = runcmd.join(';').replaceAll(files[0].path, '/run/skep/skep-install.sh');
    await withContainer.stop();
    expect(await startOnHost(`export SKEP_WAIT_SECONDS=0; ${line}`).ended).toMatch(
      /There is no Docker socket.*\nexit 1\n$/,
    );
    await runScriptOn(manager, 'docker stop skep-agent');
    const boot = startOnHost(command);
    await boot.waitFor('seconds for Docker');
    await withContainer.start();
    await boot.waitFor('waiting for the join: ');
    await runScriptOn(manager, 'docker start skep-agent');
    expect(await boot.ended).toMatch(/This host has joined its cluster.\nexit 0\n$/);
    await expectWorker(withContainer);

    const { Swarm } = await createEngineApi(withContainer).get('/info');
    expect(await startOnHost(command).ended).toMatch(/This host has joined its cluster.\nexit 0\n$/);
    expect((await createEngineApi(withContainer).get('/info')).Swarm.NodeID).toBe(Swarm.NodeID);
  });

  it('another line that joins fails, because it sets no labels, and a plain one repairs the agent', async () => {
    const other = skep('skep host add --join --label-add pool=db');
    expect(await startOnHost(other).ended).toMatch(
      /Not joined: another install command added this host.*\nexit 1\n$/,
    );
    expect(await startOnHost(skep('skep host add')).ended).toMatch(/connected to the server.\nexit 0\n$/);
    await expectWorker(withContainer);
  });

  it('the commands for an image remove the engine’s id and its swarm', async () => {
    const engine = createEngineApi(withContainer);
    const before = await engine.get('/info');
    await runScriptOn(withContainer, 'docker rm --force skep-agent');
    await withContainer.stop();
    await runScriptOn(withContainer, `systemctl() { :; }\n${removeIdentity}`);
    await withContainer.start();
    const { ID, Swarm } = await engine.get('/info');
    expect(ID).not.toBe(before.ID);
    expect(Swarm.LocalNodeState).toBe('inactive');
  });

  it('a line that is revoked while its join waits fails with that cause', async () => {
    await runScriptOn(
      withContainer,
      `cd ${hostDataDir}; rm -r etc; find agent -mindepth 1 -maxdepth 1 ! -name bin -exec rm -r {} +`,
    );
    await runScriptOn(manager, 'docker stop skep-agent');
    const boot = startOnHost(line);
    await boot.waitFor('waiting for the join: ');
    skep('skep enrolment revoke --from-file install.sh');
    expect(await boot.ended).toMatch(/revoked.*\nexit 1\n$/);
  });
});
