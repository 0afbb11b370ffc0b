// Runs the units on a machine booted by systemd: first the installation by hand of 0.6.0, then upgrade,
// backup, restore and moving, as their pages describe.
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../../lab/engines/lab.ts';
import { type BootedMachine, bootMachine, getSystemdSkipReason } from '../../support/booted-machine.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { findFirstAdminKey } from '../../support/lab-server-client.ts';
import { until } from '../../support/until.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const [install = '', server = '', readJournal = '', connect = '', ownKey = ''] = readShellBlocks(
  'test/fixtures/systemd-steps-0.6.0.md',
  '## Server with systemd',
);
const [agent = ''] = readShellBlocks('docs/start/connect.md', '## Install an agent manually');
const [installAgent = ''] = agent.split('\n');

describe.skipIf(getSystemdSkipReason() !== null)(
  'server and agent as systemd units, on a real engine 20.10',
  () => {
    let lab: Lab;
    let host: LabHost;
    let machine: BootedMachine;
    const env = { npm_config_prefix: '/usr/local', npm_config_ignore_scripts: 'true' };
    const type = (code: string): Promise<string> => machine.type(code, { env });
    /** What systemd says of a unit. */
    const show = async (unit: string, property: string): Promise<string> =>
      (await type(`systemctl show --property ${property} --value ${unit}`)).trim();
    const isConnected = (): Promise<unknown> =>
      until(
        async () =>
          (await type('skep host ls'))
            .split('\n')
            .find((line) => line.includes('Connected') && line.includes('20.10')),
        'the agent is connected, and the engine answers it',
        60_000,
      );
    const audit = async (): Promise<string> => {
      const output = await type('skep audit verify && skep audit');
      expect(output).toContain('The audit log is complete and unchanged.');
      return output;
    };

    beforeAll(async () => {
      const prefix = createProcessPrefix('sd');
      lab = createLab({ dir: getLabFolder(), prefix, subnet: '10.85.0' });
      host = await lab.addHost({ version: '20.10' });
      machine = await bootMachine(host, { group: `skep-${prefix}/booted`, mounts: [root] });
      mkdirSync(join(machine.folder, 'dist'));
      execFileSync(
        process.execPath,
        [join(root, 'scripts/pack.mjs'), '--to', join(machine.folder, 'dist/npm')],
        {
          stdio: 'pipe',
        },
      );
      // What a machine with Node and Docker has: Node in systemd's PATH, the group of the engine's socket.
      await machine.type(`
      [ -x /usr/bin/node ] || ln -sf '${process.execPath}' /usr/local/bin/node
      getent group docker || groupadd --system docker
      chgrp docker /run/docker.sock
      chmod 660 /run/docker.sock
      echo '127.0.0.1 skep.example.org' >> /etc/hosts
    `);
    }, 300_000);
    afterAll(async () => {
      await lab?.down();
      machine?.remove();
    });

    it('npm puts the three programs where the units find them', async () => {
      await machine.type(`${install}${installAgent}`, { network: 'outside', env });
      await machine.type(`
      skep-server --version && skep-agent --version && skep --version
    `);
    });

    it('the server starts as an unprivileged user, and its first key is retained', async () => {
      const key = findFirstAdminKey(await type(`${server}${readJournal}`));
      writeFileSync(join(machine.folder, 'admin.key'), key, { mode: 0o600 });
      await type(connect);
      const replaced = await type(ownKey);
      expect(replaced).toContain('first admin');
      expect(replaced).not.toContain('you are using it');
      const pid = await show('skep-server', 'MainPID');
      const status = await type(`cat /proc/${pid}/status`);
      expect(status).toMatch(/^Uid:\t(?!0\t)\d+/m);
      expect(status).toMatch(/^CapEff:\t0+$/m);
      expect(status).toMatch(/^NoNewPrivs:\t1$/m);
      expect(await type('stat --format %a /var/lib/private/skep/skep.db')).toBe('600\n');
    });

    it('the commands that hints print without --data find the server', async () => {
      expect(await type('skep-server sign-in-link')).toContain('https://skep.example.org:4000/#ticket=');
      await type('skep account invite alice --grant operator');
      expect(await type('skep-server reset-password alice')).toMatch(/The new password is:\n\S{20}\n/);
      await expect(type('skep-server sign-in-link --data data')).rejects.toThrow('/data does not answer');
    });

    it('the server also runs under the stricter unit of earlier versions', async () => {
      await type(`
        mkdir -p /run/systemd/system/skep-server.service.d
        printf '[Service]\\nRestrictAddressFamilies=\\nRestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX\\n' \\
          > /run/systemd/system/skep-server.service.d/strict.conf
        systemctl daemon-reload
        systemctl restart skep-server`);
      await until(() => type('skep node ls'), 'the server answers', 50_000);
      await type('rm -r /run/systemd/system/skep-server.service.d; systemctl daemon-reload');
    });

    it('the agent starts as an unprivileged user, enrols itself and reports the engine', async () => {
      const output = await type("skep host enrol booted --reason 'the first host'");
      const [secret = ''] = /skep_enr_\S+/.exec(output) ?? [];
      await type(agent.replace(installAgent, '').replace(/skep_enr_.*/, secret));
      await isConnected();
      const status = await type(`cat /proc/${await show('skep-agent', 'MainPID')}/status`);
      expect(status).toMatch(/^Uid:\t(?!0\t)\d+/m);
      expect(status).toMatch(/^CapEff:\t0+$/m);
      // It has its own key now.
      await type("sed -i '/ENROLMENT/d' /etc/skep/agent.env\nsystemctl restart skep-agent");
      await isConnected();
    });

    it('a swarm is formed from within the sandbox of the unit', async () => {
      await type(`skep swarm init --advertise-addr ${host.address} --name first --reason 'the first swarm'`);
      expect(await type('skep node ls')).toContain('Leader');
      expect(await host.exec(['docker', '--host', 'unix:///run/skep/docker.sock', 'node', 'ls'])).toContain(
        'Leader',
      );
    });

    it('both are started again when they are killed', async () => {
      for (const unit of ['skep-server', 'skep-agent']) {
        const before = await show(unit, 'MainPID');
        await type(`systemctl kill --signal KILL ${unit}`);
        await until(
          async () =>
            (await show(unit, 'ActiveState')) === 'active' && (await show(unit, 'MainPID')) !== before,
          `${unit} runs again`,
          60_000,
        );
      }
      await isConnected();
      await type("skep node update --label-add tier=front self --reason 'after the kills'");
      expect(await audit()).toContain('after the kills');
    });

    it('reload rereads the certificate, and stop shuts down cleanly', async () => {
      const before = await show('skep-server', 'MainPID');
      await type('systemctl reload skep-server');
      expect(await show('skep-server', 'MainPID')).toBe(before);
      expect(await show('skep-server', 'Result')).toBe('success');
      await type('systemctl stop skep-server');
      expect(await show('skep-server', 'Result')).toBe('success');
      expect(await show('skep-server', 'ExecMainStatus')).toBe('0');
      await type('systemctl start skep-server');
    });

    it('upgrade, backup, restore and moving as root leave the unit able to run', async () => {
      await isConnected();
      const waitForServer = async (): Promise<void> => {
        await until(() => type('skep node ls'), 'the server answers', 60_000);
        await audit();
      };
      const upgrade = readShellBlocks('docs/server/upgrade.md', '## Upgrade the server').join('');
      const upgraded = await type(`export npm_config_offline=true\n${upgrade}`);
      expect(upgraded).toContain('Kept /etc/skep/server.env');
      expect(upgraded).toContain('Wrote /etc/systemd/system/skep-server.service\n');
      expect(upgraded).toContain('Scheduled backups go to /var/lib/skep-backups.');
      expect(upgraded).toContain('An owner exists');
      await waitForServer();
      const [backup = '', verify = ''] = readShellBlocks('docs/server/backup.md', '## Back up now');
      expect(await type(`${backup}\n${verify}`)).toContain('is a valid backup');
      // The agent returns some seconds after the server.
      await isConnected();
      await type("skep node update --label-add lost=yes self --reason 'after the backup'");
      const [restore = ''] = readShellBlocks('docs/server/backup.md', '## Restore a backup');
      await type(restore);
      await waitForServer();
      expect(await audit()).not.toContain('after the backup');
      await isConnected();
      const [leave = '', arrive = ''] = readShellBlocks(
        'docs/server/backup.md',
        '## Move the server to another machine',
      );
      await type(leave);
      // The other machine has never had it.
      await type('rm -rf /var/lib/skep /var/lib/private/skep');
      await type(arrive);
      await waitForServer();
      await isConnected();
    });

    it('the server can be uninstalled as documented, and the swarm keeps running', async () => {
      await type(readShellBlocks('docs/start/install.md', '## Uninstall the server').join(''));
      const files = await type(
        'ls -A /var/lib /var/lib/private /etc/skep /etc/systemd/system /usr/local/bin',
      );
      expect(files).not.toMatch(/^(?:skep|skep-server|skep-server\.service(\.d)?|server\.env)$/m);
      expect(await type('ls /var/lib/private/skep-backups')).toContain('.tar.gz');
      expect(await host.exec(['docker', '--host', 'unix:///run/skep/docker.sock', 'node', 'ls'])).toContain(
        'Leader',
      );
    });
  },
);
