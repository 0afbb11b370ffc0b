// What `skep-server install` writes, for each combination of options and installed files.
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { readConfig } from '../../../server/config/config.ts';
import { checkSystemdVersion } from '../../../server/install/checks.ts';
import { parseServerUrl } from '../../../server/install/command.ts';
import { parseEnvironmentFile, parseEnvironmentProperty } from '../../../server/install/environment.ts';
import { planInstallation } from '../../../server/install/plan.ts';
import { listPlanWarnings } from '../../../server/install/plan-warnings.ts';

const unit = readFileSync(new URL('../../../packages/systemd/skep-server.service', import.meta.url), 'utf8');
const blank = { settings: null, unit: null, dropIn: null, environment: {}, overrides: {} };
const url = new URL('https://skep.example.org:4000');
const proxyUrl = new URL('https://skep.example.org');
const certificate = { cert: '/etc/ssl/100%.pem', key: '/etc/ssl/my key.pem' };

const plan = (options, current = blank) => planInstallation(options, current, unit);
const install = (options, current = blank) => {
  const [settings, unitText, dropIn] = plan(options, current).files.map(({ text }) => text);
  return { ...current, settings, unit: unitText, dropIn };
};
const listKinds = ({ files }) => files.map(({ kind }) => kind);
const edit = (installation, file, line) => ({ ...installation, [file]: `${installation[file]}${line}\n` });

const firstInstallations = [
  [
    'a name',
    { url },
    {
      host: '0.0.0.0',
      port: 4000,
      agentUrl: 'wss://skep.example.org:4000/agent',
      tls: { kind: 'self-signed' },
    },
  ],
  ['the port of HTTPS', { url: proxyUrl }, { port: 443, agentUrl: 'wss://skep.example.org/agent' }],
  ['a forwarded port', { url: proxyUrl, port: 8443 }, { port: 8443, consoleUrl: 'https://skep.example.org' }],
  ['IPv6', { url: new URL('https://[2001:db8::1]:4000') }, { host: '::' }],
  ['loopback', { url: new URL('https://localhost:4000') }, { host: '127.0.0.1' }],
  ['a certificate', { url, tls: certificate }, { tls: { kind: 'files' } }],
  [
    'a proxy',
    { url: proxyUrl, tls: 'proxy' },
    { host: '127.0.0.1', port: 4000, behindProxy: true, tls: null, agentUrl: null },
  ],
  ['a proxy and a port', { url: proxyUrl, tls: 'proxy', port: 4001 }, { port: 4001 }],
];

describe.each(firstInstallations)('an installation with %s', (_, options, config) => {
  it('has valid settings', () => {
    const first = plan(options);
    expect(readConfig(first.environment)).toMatchObject({ ...config, backupDir: '/var/lib/skep-backups' });
    expect(listKinds(first)).toEqual(['create', 'create', 'create']);
    expect(listPlanWarnings(first)).toEqual([]);
    expect(first.files[2].text.includes('CAP_NET_BIND_SERVICE')).toBe(config.port === 443);
  });

  it.each([
    ['the same options', options],
    ['only the address', { url: options.url }],
    ['no option', {}],
  ])('stays as it is after a repeat with %s', (_, repeated) => {
    const second = plan(repeated, install(options));
    expect(listKinds(second)).toEqual(['unchanged', 'unchanged', 'unchanged']);
    expect(listPlanWarnings(second)).toEqual([]);
  });

  it('keeps further settings without a warning', () => {
    const edited = edit(install(options), 'settings', 'SKEP_MAX_BACKUPS=30');
    const second = plan(options, edited);
    expect(second.files[0]).toMatchObject({ kind: 'keep', text: edited.settings });
    expect(listPlanWarnings(second)).toEqual([]);
  });
});

describe('a repeat with other options', () => {
  it.each([
    [
      'another port',
      { url },
      { url: new URL('https://skep.example.org:4001') },
      { port: 4001 },
      /new install command/,
    ],
    ['a certificate', { url }, { tls: certificate }, { port: 4000, tls: { kind: 'files' } }, /--pin none/],
    [
      'a proxy',
      { url, tls: certificate },
      { url: proxyUrl, tls: 'proxy' },
      { port: 4000, tls: null },
      /new install command/,
    ],
    [
      'no proxy',
      { url: proxyUrl, tls: 'proxy' },
      { tls: 'self-signed' },
      { port: 443, behindProxy: false },
      /new install command/,
    ],
  ])('applies %s, and warns of the consequences', (_, first, second, config, warning) => {
    const changed = plan(second, install(first));
    expect(readConfig(changed.environment)).toMatchObject(config);
    expect(changed.certificate).toEqual(second.tls === certificate ? certificate : null);
    expect(listPlanWarnings(changed)).toEqual([expect.stringMatching(warning)]);
  });

  it('lists the edits that an edited settings file needs, and accepts them', () => {
    const edited = edit(install({ url }), 'settings', 'SKEP_MAX_BACKUPS=30');
    const { pendingEdits, files } = plan({ tls: certificate }, edited);
    expect(listKinds({ files })).toEqual(['keep', 'unchanged', 'unchanged']);
    expect(pendingEdits).toEqual([
      'remove SKEP_TLS',
      'set SKEP_TLS_CERT=/run/skep/tls-cert.pem',
      'set SKEP_TLS_KEY=/run/skep/tls-key.pem',
    ]);
    const lines = pendingEdits.slice(1).map((line) => line.replace('set ', ''));
    const followed = {
      ...edited,
      settings: edited.settings.replace('SKEP_TLS=self-signed', lines.join('\n')),
    };
    expect(plan({ tls: certificate }, followed)).toMatchObject({ pendingEdits: [], certificate });
  });
});

describe('an installation by hand', () => {
  const byHand = { ...blank, settings: '# mine\nSKEP_HOST=0.0.0.0\nSKEP_TLS=self-signed\n', unit };

  it('needs no option, and gets the current unit and scheduled backups', () => {
    const upgrade = plan({}, byHand);
    expect(listKinds(upgrade)).toEqual(['keep', 'update', 'create']);
    expect(upgrade.files[2].text).toContain('StateDirectory=skep-backups');
  });

  it.each(['export SKEP_METRICS=no', 'SKEP_METRICS: no'])('warns that systemd ignores %j', (line) => {
    expect(listPlanWarnings(plan({}, edit(byHand, 'settings', line)))).toEqual([
      expect.stringContaining('ignores the line with SKEP_METRICS'),
    ]);
  });

  it('keeps an edited unit', () => {
    expect(listKinds(plan({}, edit(byHand, 'unit', 'Alias=skep.service')))).toEqual([
      'keep',
      'keep',
      'create',
    ]);
  });

  it.each([
    ['settings', edit(byHand, 'settings', 'SKEP_BACKUP_DIR=/mnt/backups')],
    ['unit', { ...byHand, environment: { SKEP_BACKUP_DIR: '/mnt/backups' } }],
  ])('keeps the backup folder in its %s', (_, current) => {
    expect(plan({}, current).files[2].text).not.toContain('backups');
  });
});

it.each([
  ['no address', {}, blank, '--url is missing'],
  ['a proxy on the server’s port', { tls: 'proxy' }, install({ url }), 'cannot both use port 4000'],
  [
    'settings from a machine with a certificate',
    {},
    { ...blank, settings: install({ url, tls: certificate }).settings },
    'Add --cert and --key',
  ],
  [
    'a certificate that an edited drop-in lacks',
    { tls: certificate },
    edit(install({ url }), 'dropIn', 'Nice=5'),
    'install.conf was edited',
  ],
])('refuses %s', (_, options, current, message) => {
  expect(() => plan(options, current)).toThrow(message);
});

it.each([
  ['skep.example.org:4000', 'https://skep.example.org:4000'],
  [' HTTPS://Skep.Example.org:443/ ', 'https://skep.example.org'],
  ['10.0.0.1:4000', 'https://10.0.0.1:4000'],
  ['https://[2001:DB8::1]:4000', 'https://[2001:db8::1]:4000'],
  ['bücher.example', 'https://xn--bcher-kva.example'],
])('reads the address %j', (text, origin) => {
  expect(parseServerUrl(text).origin).toBe(origin);
});

it.each([
  ['http://skep.example.org:4000', 'use https://skep.example.org:4000'],
  ['https://example.org/skep', 'without a path'],
  ['https://0.0.0.0:4000', 'other machines'],
  ['https://alice:secret@example.org', 'such as'],
  ['https://a$b', 'such as'],
  ['', 'such as'],
])('refuses the address %j', (text, message) => {
  expect(() => parseServerUrl(text)).toThrow(message);
});

it('names an old systemd as the cause', () => {
  expect(() => checkSystemdVersion(234)).toThrow('has systemd 234, but the unit needs 235');
  expect(() => checkSystemdVersion(235)).not.toThrow();
});

it.each([
  ['A=a#b', { A: 'a#b' }],
  ['# A=1\n; B=2\n\n C = 3 \r\n', { C: '3' }],
  [`A="a \\"b\\" \\n"\nB='c\\d'`, { A: 'a "b" \\n', B: 'c\\d' }],
  ['A=a\\\nb\nA2=c=d\\ e', { A: 'ab', A2: 'c=d e' }],
  ['A=1\nA=2', { A: '2' }],
])('reads the environment file %j as systemd does', (text, environment) => {
  expect(parseEnvironmentFile(text)).toEqual(environment);
});

it('reads the variables of a unit', () => {
  expect(parseEnvironmentProperty('A=1 "B=a \\"b\\" c" C=')).toEqual({ A: '1', B: 'a "b" c', C: '' });
});
