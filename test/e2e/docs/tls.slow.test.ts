// Runs the certbot hook from the manual of 0.6.0 against a server. Certbot itself is not run, because it needs a CA.
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../../lab/processes.ts';
import { createCertificate } from '../../support/certificate.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { readSnippets } from '../../support/snippets.ts';
import { until } from '../../support/until.ts';

const readServedFingerprint = async (url: string): Promise<string> => {
  const socket = connect({ host: '127.0.0.1', port: Number(new URL(url).port), rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  const { fingerprint256 } = socket.getPeerCertificate();
  socket.destroy();
  return fingerprint256;
};

it('the hook installs a certificate, and the server presents a renewed one without a restart', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  for (const folder of ['data', 'live', 'bin']) mkdirSync(join(dir, folder));
  const localize = (text: string): string =>
    text.replaceAll('/var/lib/skep', join(dir, 'data')).replaceAll('/etc/skep', dir);
  const [saveHook = ''] = readShellBlocks(
    'test/fixtures/systemd-steps-0.6.0.md',
    '## Get a certificate with certbot',
  );
  execFileSync('bash', ['-ec', localize(saveHook)]);

  /** @returns the fingerprint of the new certificate. */
  const issueCertificate = async (reloadCommand: string): Promise<string> => {
    const [key = '', certificate = ''] = (await createCertificate(0, 90)).split(/(?=-----BEGIN CERT)/);
    writeFileSync(join(dir, 'live/privkey.pem'), key);
    writeFileSync(join(dir, 'live/fullchain.pem'), certificate);
    writeFileSync(
      join(dir, 'bin/systemctl'),
      `#!/bin/sh\n[ "$*" = 'reload skep-server' ] && ${reloadCommand}\n`,
      { mode: 0o755 },
    );
    execFileSync(join(dir, 'certbot-hook'), {
      env: { PATH: `${join(dir, 'bin')}:${process.env.PATH}`, RENEWED_LINEAGE: join(dir, 'live') },
    });
    return new X509Certificate(certificate).fingerprint256;
  };

  const first = await issueCertificate('true');
  expect(statSync(join(dir, 'data/privkey.pem')).mode & 0o777).toBe(0o600);
  const settings =
    readSnippets('test/fixtures/systemd-steps-0.6.0.md').find(({ language }) => language === 'ini')?.text ??
    '';
  const env = Object.fromEntries(
    localize(settings)
      .trim()
      .split('\n')
      .map((line) => line.split('=')),
  );
  const server = await startServer({ dir, env });
  onTestFinished(() => server.stop());
  expect(await readServedFingerprint(server.url)).toBe(first);

  const renewed = await issueCertificate(`kill -HUP ${server.pid()}`);
  await until(
    async () => (await readServedFingerprint(server.url)) === renewed,
    'the server presents the renewed certificate',
  );
});
