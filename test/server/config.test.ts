// Mistyped settings: the server suggests a correction, and never echoes a value.
import { expect, it } from 'vitest';
import { findSettingTypos, readConfig } from '../../server/config/config.ts';

it.each([
  ['SKEP_PORT', 'abc', 'use a number'],
  ['SKEP_PORT', '70000', 'must be at most 65535'],
  ['SKEP_TLS', 'selfsigned', 'use no or self-signed'],
  ['SKEP_HOST', '', 'must not be empty'],
  ['SKEP_AGENT_URL', 'https://10.0.0.1:4000', 'use an address such as wss://'],
  ['SKEP_AGENT_URL', 'wss://a:4000/agent,b:4000', 'use an address such as wss://'],
  ['SKEP_CONSOLE_URL', '10.0.0.1:4000', 'use an address such as https://'],
])('%s=%s: %s', (name, value, message) => {
  expect(() => readConfig({ [name]: value })).toThrow(`${name}: ${message}`);
});

it('the path of the agent URL can be omitted', () => {
  const agentUrl = (url: string) => readConfig({ SKEP_AGENT_URL: url }).agentUrl;
  expect(agentUrl('wss://10.0.0.1:4000')).toBe('wss://10.0.0.1:4000/agent');
  expect(agentUrl('wss://10.0.0.1/skep/agent')).toBe('wss://10.0.0.1/skep/agent');
});

it('two servers can share one list of addresses, and each finds its own', () => {
  const urls = ['wss://a.example:4000/agent', 'wss://b.example:4000/agent'];
  const read = (env: Record<string, string>) =>
    readConfig({ SKEP_AGENT_URL: 'wss://A.example:4000, wss://b.example:4000/agent', ...env });
  expect(read({})).toMatchObject({ agentUrl: urls[0], agentUrls: urls });
  expect(read({ SKEP_CONSOLE_URL: 'https://b.example:4000' }).agentUrl).toBe(urls[1]);
  expect(read({ SKEP_HOST: 'b.example', SKEP_TLS: 'self-signed' }).agentUrl).toBe(urls[1]);
});

it('a mistyped name is not silently ignored, and settings of other programs are left alone', () => {
  expect(
    findSettingTypos({ SKEP_HSOT: '0.0.0.0', SKEP_HOST: '::1', SKEP_SERVER: 'x', SKEP_KEY: 'x' }),
  ).toEqual(['SKEP_HSOT is not a setting and was ignored. Did you mean SKEP_HOST?']);
});

it.each([
  '127.example.org',
  '127.0.0.1.example.org',
  '127.0.0.1.',
  '127.0.0.256',
  '0127.0.0.1',
  '128.0.0.1',
  'localhost.example.org',
  'skep.localhost',
  '0.0.0.0',
  '::',
  '::ffff:10.0.0.1',
  '::ffff:7f:1',
])('SKEP_HOST=%s needs TLS', (host) => {
  expect(() => readConfig({ SKEP_HOST: host })).toThrow('SKEP_HOST: without TLS');
});

it.each([
  '127.0.0.1',
  '127.8.9.10',
  '127.1',
  'localhost',
  'LocalHost',
  '::1',
  '0:0:0:0:0:0:0:1',
  '::ffff:127.0.0.1',
])('SKEP_HOST=%s is this machine, and needs no TLS', (host) => {
  expect(readConfig({ SKEP_HOST: host })).toMatchObject({ host, tls: null });
});

it('SKEP_HOST takes an IPv6 address in brackets', () => {
  expect(readConfig({ SKEP_HOST: '[::1]' })).toMatchObject({ host: '::1', tls: null });
  expect(() => readConfig({ SKEP_HOST: '[::]' })).toThrow('only on a loopback address');
});
