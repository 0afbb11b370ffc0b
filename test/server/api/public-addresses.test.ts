// What the server derives from its public address: the certificate's pin, the command to connect, and
// warnings.
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findAddressWarnings } from '../../../server/api/address-warnings.ts';
import { openCertificate } from '../../../server/api/certificate.ts';
import { readConfig } from '../../../server/config/config.ts';
import { formatFirstStart } from '../../../server/first-start.ts';
import { computePin } from '../../../shared/certificate-pin.ts';

it('a self-signed certificate that is renewed for another name keeps its pin, and gets its own subject', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const open = async (name: string) =>
    (await openCertificate({ kind: 'self-signed' }, folder, [name]))?.cert ?? '';
  const [before, after] = [await open('skep.example.org'), await open('skep2.example.org')];
  expect(new X509Certificate(after).checkHost('skep2.example.org')).toBeDefined();
  expect(computePin(after)).toBe(computePin(before));
  expect(new X509Certificate(after).subject).not.toBe(new X509Certificate(before).subject);
});

const behindProxy = { SKEP_BEHIND_PROXY: 'yes', SKEP_CONSOLE_URL: 'https://example.org' };
const ownAgentUrl = { SKEP_AGENT_URL: 'wss://example.org:4000/agent' };

it.each([
  [{ SKEP_BEHIND_PROXY: 'yes' }, [/Set SKEP_CONSOLE_URL/]],
  [
    { SKEP_CONSOLE_URL: 'https://example.org/skep/' },
    [/only at the root.*https:\/\/example.org\/skep\/graphql/],
  ],
  [{ SKEP_BEHIND_PROXY: 'yes', SKEP_CONSOLE_URL: 'https://example.org/' }, []],
  [{ SKEP_CONSOLE_URL: 'https://example.org/skep' }, [/skep login will not work/]],
  [{ ...behindProxy, SKEP_CONSOLE_URL: 'http://example.org' }, [/only over HTTPS/]],
  [
    { ...behindProxy, ...ownAgentUrl, SKEP_HOST: '0.0.0.0', SKEP_TLS: 'self-signed' },
    [/502.*remove SKEP_TLS/, /Remove SKEP_AGENT_URL/],
  ],
  [{ ...behindProxy, ...ownAgentUrl, SKEP_CONSOLE_URL: 'https://example.org:4000' }, []],
  [{ ...behindProxy, SKEP_HOST: '0.0.0.0' }, [/without TLS.*SKEP_HOST=127.0.0.1/]],
  [{ ...behindProxy, SKEP_HOST: '0.0.0.0', SKEP_TRUSTED_PROXIES: '10.0.0.2' }, []],
  [{ ...behindProxy, SKEP_TRUSTED_PROXIES: '203.0.113.0/24' }, [/Add 127.0.0.1/]],
  [{ ...behindProxy, SKEP_TRUSTED_PROXIES: 'Loopback, 203.0.113.0/24' }, []],
])('%o is accepted with the warnings %o', (env, warnings) => {
  expect(findAddressWarnings(readConfig(env))).toEqual(warnings.map((each) => expect.stringMatching(each)));
});

it.each([
  [{ SKEP_TRUSTED_PROXIES: '10.0.0.2' }, 'SKEP_TRUSTED_PROXIES: also set SKEP_BEHIND_PROXY=yes'],
  [{ ...behindProxy, SKEP_TRUSTED_PROXIES: 'cdn.example' }, /SKEP_TRUSTED_PROXIES: .*cdn.example.*subnets/],
])('%o is refused', (env, message) => {
  expect(() => readConfig(env)).toThrow(message);
});

it('below a path, the command to connect has the URL of the API', () => {
  const text = formatFirstStart({ console: 'https://example.org/skep', key: '', link: '', pin: null });
  expect(text).toContain('skep context create main --server https://example.org/skep/graphql\n');
});
