// Runs `skep-server install` on a machine that systemd has booted: its refusals, its options and its repeats.
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../../lab/engines/lab.ts';
import { getPostgresProgramPath } from '../../../lab/postgres.ts';
import { at } from '../../support/at.ts';
import { type BootedMachine, getSystemdSkipReason } from '../../support/booted-machine.ts';
import { createCertificate } from '../../support/certificate.ts';
import { findCommands, readShellBlocks } from '../../support/doc-commands.ts';
import { bootDockerMachine, npmEnv, packInto } from '../../support/installed-server.ts';
import { until } from '../../support/until.ts';

const upgrade = at(readShellBlocks('docs/server/upgrade.md', '## Upgrade the server'), 0);
const ownCertificate = at(readShellBlocks('docs/server/tls.md', '## Use your own certificate'), 0);
const first = 'skep-server install --url skep.example.org:4000 --owner Alice';
const live = '/etc/letsencrypt/live/skep.example.org';

describe.skipIf(getSystemdSkipReason() !== null)('skep-server install', () => {
  let lab: Lab;
  let machine: BootedMachine;
  const type = (code: string) => machine.type(code, { env: npmEnv });
  /** Returns the output of a command that must exit with 2. */
  const fail = (command: string) => type(`${command} && exit 1 || [ $? = 2 ]`);
  const listFiles = () =>
    type('ls -dA /etc/skep/* /etc/systemd/system/skep* /var/lib/skep* 2> /dev/null || true');
  const accept = (output: string, url = 'https://skep.example.org:4000') =>
    type(`curl --silent --insecure --write-out '%{http_code}' --output /dev/null ${url}/session/invitation \\
      --header 'origin: ${url}' --json '{"invitation":"${/skep_invitation_\S+/.exec(output)?.[0]}","password":"seven quiet lanterns"}'`);
  const issueCertificate = async (remainingDays: number, name = 'skep.example.org') => {
    const [key, cert] = (await createCertificate(30, remainingDays, [name])).split(/(?=-----BEGIN CERT)/);
    writeFileSync(join(machine.folder, 'privkey.pem'), key);
    writeFileSync(join(machine.folder, 'fullchain.pem'), cert);
    await type(`install -d -m 700 ${live}; install -m 600 privkey.pem fullchain.pem ${live}`);
  };

  beforeAll(async () => {
    const prefix = createProcessPrefix('si');
    lab = createLab({ dir: getLabFolder(), prefix, subnet: '10.77.0' });
    const host = await lab.addHost({ version: '20.10' });
    machine = await bootDockerMachine(host, `skep-${prefix}/booted`, host.address);
    packInto(machine);
    await type(at(findCommands(upgrade, 'npm install'), 0));
  }, 300_000);
  afterAll(async () => {
    await lab?.down();
    machine?.remove();
  });

  it('names the cause of an unsuitable machine, and writes nothing', async () => {
    const hide = (setUp: string) => `unshare --mount sh -ec '${setUp}; ${first}'`;
    const copyNode =
      'mkdir -p /root/.nvm; cp /usr/local/bin/node /root/.nvm/node; export PATH=/root/.nvm:$PATH';
    const replaceNode = (command: string) =>
      hide(`${copyNode}; mount -t tmpfs tmpfs /usr/local/sbin; ${command}`);
    const oldNode =
      'printf "#!/bin/sh\\necho v22.1.0" > /usr/local/sbin/node; chmod 755 /usr/local/sbin/node';
    for (const [command, message] of [
      [hide('mount -t tmpfs tmpfs /run/systemd'), 'this machine does not run systemd'],
      [`setpriv --reuid nobody ${first}`, 'only root'],
      [
        replaceNode('ln -s /root/.nvm/node /usr/local/sbin'),
        'the service cannot see /root. Install Node for the whole system',
      ],
      [replaceNode(oldNode), 'which is v22.1.0, but the server needs Node 26'],
      [
        `cp -r /usr/local/lib/node_modules/skep-server /root && ${first.replace('skep-server', '/root/skep-server/server.cjs')}`,
        'Install its packages for the whole system',
      ],
      ['skep-server install --owner alice', '--url is missing'],
      ['skep-server install --url skep.example.org', '--owner is missing'],
    ])
      expect(await fail(command)).toContain(message);

    await type('systemd-run --unit trial --setenv SKEP_DATA_DIR=/root/trial skep-server');
    await until(() => type('curl --silent --fail localhost:4000/readyz'), 'another server listens', 60_000);
    expect(await fail(first)).toContain('another program uses port 4000');
    await type('systemctl stop trial; systemctl mask skep-server');
    expect(await fail(first)).toContain('systemctl unmask skep-server');
    await type('systemctl unmask skep-server');
    expect(await listFiles()).toBe('');
  });

  it('changes nothing in a dry run', async () => {
    const output = await type(`${first} --dry-run`);
    expect(output).toContain('SKEP_AGENT_URL=wss://skep.example.org:4000/agent');
    expect(output).toContain('Nothing was changed');
    expect(await listFiles()).toBe('');
  });

  it('runs only once at a time, and a repeat corrects the address and the owner', async () => {
    const mistyped = 'skep-server install --url https://localhost:4001 --owner alcie';
    const both = await type(`${mistyped} & ${mistyped} & wait`);
    expect(both).toContain('another skep-server install is running');
    expect(both).toContain('other machines cannot reach localhost');
    expect(await type('stat --format %a /etc/skep/server.env')).toBe('600\n');

    const corrected = await type(first);
    expect(corrected).toMatch(/^Saved and verified a backup: \/var\/backups\/skep\//);
    expect(corrected).toContain('choose the password of alice');
    expect(await accept(both)).toMatch(/^4/);
    expect(await accept(corrected)).toBe('200');
  });

  it('invites no one once an owner exists', async () => {
    const output = await type('skep-server install --owner bob');
    expect(output).toContain('An owner exists, so no one was invited');
    expect(output).not.toContain('skep_invitation_');
  });

  it('refuses a certificate that clients would refuse, and serves a valid one and its renewal', async () => {
    const install = at(findCommands(ownCertificate, 'skep-server install'), 0);
    expect(await fail(install)).toContain('fullchain.pem does not exist');
    await issueCertificate(-1);
    expect(await fail('skep-server install --cert privkey.pem --key fullchain.pem')).toContain(
      'is not a PEM certificate',
    );
    expect(await fail('skep-server install --cert fullchain.pem --key /var/lib/skep/tls.pem')).toContain(
      'is not the key of',
    );
    expect(await fail(install)).toContain('expired on');
    await issueCertificate(60, 'other.example.org');
    expect(await fail(install)).toContain('not for skep.example.org');
    const request = 'curl --silent --fail --cacert fullchain.pem https://skep.example.org:4000/readyz';
    await issueCertificate(60);
    expect(await type(install)).toMatch(/^ {2}skep login https:\/\/skep.example.org:4000$/m);
    expect(await type(request)).toContain('ready');
    expect(await type('setpriv --reuid nobody cat /run/skep/tls-key.pem || true')).toContain(
      'Permission denied',
    );
    await issueCertificate(90);
    await type(/--deploy-hook '(.*)'/.exec(ownCertificate)[1]);
    await until(() => type(request), 'the server has the new certificate', 60_000);
  });

  it('listens on the port of HTTPS, or on loopback for a proxy', async () => {
    await type('skep-server install --url https://skep.example.org');
    expect(await type('curl --silent --cacert fullchain.pem https://skep.example.org/readyz')).toContain(
      'ready',
    );
    expect(await type('skep-server install --behind-proxy')).toContain('port 4000 of 127.0.0.1');
    expect(await type('curl --silent http://127.0.0.1:4000/readyz')).toContain('ready');
    await type(`${first} --self-signed`);
  });

  it('keeps edited files in an upgrade, and encrypts its backup as the settings say', async () => {
    const files = '/etc/skep/server.env /etc/systemd/system/skep-server.service';
    const before = await type(`
      age-keygen -o backup.key 2> /dev/null
      echo "SKEP_BACKUP_RECIPIENT=$(age-keygen -y backup.key)" >> /etc/skep/server.env
      sed -i s/RestartSec=2/RestartSec=3/ /etc/systemd/system/skep-server.service
      cat ${files}`);
    const output = await type(upgrade);
    expect(output.match(/^Kept /gm)).toHaveLength(2);
    expect(await type(`cat ${files}`)).toBe(before);
    const file = /\/var\/backups\/skep\/\S+\.age/.exec(output)?.[0];
    expect(await type(`skep-server backup --verify ${file} --identity backup.key`)).toContain(
      'is a valid backup',
    );
  });

  it('warns of settings that have no effect', async () => {
    await type("printf 'export SKEP_METRICS=no\\nSKEP_HEARTBET_URL=x\\n' >> /etc/skep/server.env");
    const output = await type('skep-server install --dry-run');
    expect(output).toContain('systemd ignores the line with SKEP_METRICS');
    expect(output).toContain('Did you mean SKEP_HEARTBEAT_URL?');
  });

  it('backs up without --data, also beside the demo’s data, and a restore names the start command', async () => {
    const output = await type(`
      mkdir -p data/demo
      skep-server backup --to manual.tar.gz
      systemctl stop skep-server
      skep-server restore --from manual.tar.gz --to /var/lib/skep --force`);
    await type(/start this one: (systemctl .*)/.exec(output)?.[1] ?? expect.fail(output));
    await until(() => type('skep-server sign-in-link'), 'the server answers', 60_000);
  });

  it('leaves the server running if a setting is invalid or the backup fails', async () => {
    const readPid = () => type('systemctl show --property MainPID skep-server');
    const pid = await readPid();
    await type('echo SKEP_MAX_BACKUPS=many >> /etc/skep/server.env');
    expect(await fail('skep-server install')).toContain('/etc/skep/server.env: SKEP_MAX_BACKUPS');
    await type("sed -i '/SKEP_MAX_BACKUPS/d' /etc/skep/server.env");
    const withFullDisk =
      "unshare --mount sh -c 'mount -t tmpfs -o size=4k tmpfs /var/backups; skep-server install'";
    expect(await fail(withFullDisk)).toContain('the backup failed, so nothing was changed');
    expect(await readPid()).toBe(pid);
  });

  it('fails with the cause if the server exits, or cannot write its backups', async () => {
    for (const [setting, message] of [
      ['SKEP_OIDC_ISSUER=https://localhost', /exited while it started.*SKEP_OIDC_CLIENT_ID/s],
      ['SKEP_BACKUP_DIR=/srv/backups', /its scheduled backup failed: .*\/srv/],
    ]) {
      await type(`echo ${setting} >> /etc/skep/server.env`);
      expect(await fail('skep-server install')).toMatch(message);
      await type("sed -i '$d' /etc/skep/server.env");
    }
    expect(await type('skep-server install')).toContain('Scheduled backups go to /var/lib/skep-backups');
  });

  it('backs up PostgreSQL, and accepts a server that becomes the standby', async () => {
    const bin = dirname(getPostgresProgramPath('initdb'));
    const database = 'postgres://skep@127.0.0.1/postgres';
    await type(`
      cd /tmp
      echo 'a#b c' > /tmp/password
      setpriv --reuid nobody ${bin}/initdb --username skep --pwfile /tmp/password --auth scram-sha-256 --encoding UTF8 /tmp/postgres
      setpriv --reuid nobody ${bin}/pg_ctl --pgdata /tmp/postgres --log /tmp/postgres/log --options '-k /tmp' start
      systemctl stop skep-server
      PGPASSWORD='a#b c' skep-server move --data /var/lib/skep --to ${database}
      printf '%s\\n' SKEP_DATABASE=${database} 'PGPASSWORD=a#b c' >> /etc/skep/server.env
      mkdir /root/active
      cp /var/lib/skep/server-key.pem /root/active
      systemd-run --setenv SKEP_DATA_DIR=/root/active --setenv SKEP_PORT=4001 --setenv SKEP_DATABASE=${database} --setenv 'PGPASSWORD=a#b c' skep-server`);
    await until(
      () => type('curl --silent --fail localhost:4001/readyz'),
      'the active server listens',
      60_000,
    );
    const output = await type('skep-server install');
    expect(output).toContain('Saved and verified a backup');
    expect(output).toContain('on standby: the active server is http://127.0.0.1:4001');
    expect(await type('journalctl --unit skep-server --output cat')).not.toContain('skep_key_');
  });
});
