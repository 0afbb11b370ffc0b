// The addresses that the console finds in proxy labels.
import { expect, it } from 'vitest';
import { listProxyAddresses } from '../../web/src/summary/proxy-addresses.ts';

const router = 'traefik.http.routers.web';
const rule = `${router}.rule`;
const list = (labels: Record<string, string>) =>
  listProxyAddresses(Object.entries(labels).map(([key, value]) => ({ key, value })));

it.each<[Record<string, string>, string[]]>([
  [{ [rule]: 'Host(`a.test`, "b.test")' }, ['http://a.test/', 'http://b.test/']],
  [{ [rule]: 'Host(`a.test`)', [`${router}.entryPoints`]: 'web,websecure' }, ['https://a.test/']],
  [{ [rule]: 'Host(`a.test`)', [`${router}.tls.certresolver`]: 'le' }, ['https://a.test/']],
  [{ [rule]: 'Host(`a.test`)', [`${router}.tls`]: 'false' }, ['http://a.test/']],
  [
    { [rule]: 'Host(`a.test`)', [`${router}.tls`]: 'true', [`${router}2.rule`]: 'Host(`a.test`)' },
    ['https://a.test/'],
  ],
  [
    { [rule]: '(Host(`a.test`) || Host(`b.test`)) && PathPrefix(`/x`)' },
    ['http://a.test/x', 'http://b.test/x'],
  ],
  [{ [rule]: 'Host(`a.test`) || Host(`b.test`) && Path(`/x`)' }, ['http://a.test/', 'http://b.test/x']],
  [{ [rule]: 'Host(`a.test`) && !(Path(`/x`) || Host(`b.test`))' }, ['http://a.test/']],
  [{ [rule]: 'HostRegexp(`(a|b).test`) || PathPrefix(`/x`)' }, []],
  [{ [rule]: '('.repeat(4_000) }, []],
  [{ [rule]: 'Host(`a.test`)', 'traefik.enable': 'false' }, []],
  [
    { 'traefik.frontend.rule': 'Host: a.test, b.test;PathPrefixStrip:/x' },
    ['http://a.test/x', 'http://b.test/x'],
  ],
  [
    { 'traefik.ui.frontend.rule': 'Host:a.test', 'traefik.ui.frontend.entryPoints': 'https' },
    ['https://a.test/'],
  ],
  [
    { caddy: 'a.test, http://b.test:81', caddy_1: 'c.test:80' },
    ['https://a.test/', 'http://b.test:81/', 'http://c.test/'],
  ],
  [{ caddy: '(snippet)', caddy_0: ':80', caddy_1: '', 'caddy.reverse_proxy': '{{upstreams 80}}' }, []],
])('finds the links of case %#', (labels, links) => {
  expect(list(labels).map(({ href }) => href)).toEqual(links);
});

it.each([
  'javascript:alert(1)',
  'data:text/html',
  'ftp://a.test',
  'a.test@b.test',
  'a.test\\b',
  '*.a.test',
  'a.test:99999',
])('shows %s as text', (text) => {
  const labels = { caddy: text, [rule]: `Host("${text}")`, 'traefik.frontend.rule': `Host:${text}` };
  for (const [key, value] of Object.entries(labels))
    expect(list({ [key]: value })).toEqual([{ text, href: null }]);
});

it('does not link the host of a TCP router', () => {
  expect(list({ 'traefik.tcp.routers.db.rule': 'HostSNI(`db.test`)' })).toEqual([
    { text: 'db.test', href: null },
  ]);
});
