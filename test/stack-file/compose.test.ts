// The habits of Compose users: the output of `docker compose config`, and .env files.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of stack files look like that.
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { readStack, type Stack } from '../../stack-file/stack.ts';
import { parseVariablesFile } from '../../stack-file/variables-file.ts';

const read = (text: string): Stack =>
  readStack('shop', [{ name: 'compose.yml', text }], {
    folder: '/',
    getVariable: (name) => (name === 'TOKEN' ? 'from-the-shell' : null),
    readFile: () => Buffer.from('example'),
  });

describe('the output of docker compose config', () => {
  const output = readFileSync('test/fixtures/compose/shop.yml', 'utf8');

  it('keeps the meaning of the values that Compose writes in other forms', () => {
    const { services, configs } = read(output);
    const { TaskTemplate, EndpointSpec }: any = services.find(({ key }) => key === 'web')?.spec ?? {};
    expect(TaskTemplate.Resources).toEqual({
      Limits: { NanoCPUs: 5e8, MemoryBytes: 52_428_800 },
      Reservations: { NanoCPUs: 1e8 },
    });
    expect(EndpointSpec.Ports.map((port: any) => `${port.PublishedPort}:${port.TargetPort}`)).toEqual(
      'undefined:53 8080:80 8443:443 9000:90 9001:90 9100:9100'.split(' '),
    );
    const { Secrets, Mounts, Env, Args } = TaskTemplate.ContainerSpec;
    expect(Secrets.map(({ File }: any) => File.Mode)).toEqual([0o444, 0o440]);
    expect(Mounts.at(-1).TmpfsOptions).toEqual({ SizeBytes: 10_485_760 });
    expect(Env).toContain('HASH=$2y$10$abc');
    expect(Args.at(-1)).toBe('echo $HOME');
    expect(Buffer.from(configs[0]?.data ?? []).toString()).toBe('listen 80; # $uri');
  });

  it('has a warning with the line for each thing that Swarm ignores', () => {
    const { warnings } = read(output);
    const lines = output.split('\n');
    for (const { path, line } of warnings) expect(lines[line - 1]).toContain(`${path.split('.').at(-1)}:`);
    expect(warnings.map(({ path }) => path.replace(/^services\./, '')).sort()).toEqual(
      `name db.cpus db.cpu_shares db.mem_limit db.mem_reservation db.pids_limit db.restart db.scale debug.profiles
      web.annotations web.build web.depends_on web.deploy.resources.reservations.devices web.devices web.group_add
      web.networks.front.priority web.platform web.ports.1.host_ip web.ports.4.name web.ports.4.app_protocol
      web.pull_policy web.shm_size web.volumes.1.bind.selinux web.volumes.3.tmpfs.mode networks.front.enable_ipv6
      networks.front.ipam.config.0.gateway networks.front.ipam.config.0.ip_range`
        .split(/\s+/)
        .sort(),
    );
  });

  it('takes a secret from a variable', () => {
    const { secrets } = read('secrets: {a: {environment: TOKEN}}');
    expect(Buffer.from(secrets[0]?.data ?? []).toString()).toBe('from-the-shell');
  });

  it.each([
    ['services: {a: {image: x, mem_limit: 5m}}', 'mem_limit: is not supported'],
    ['name: x\nservices: {a: {image: x, enviroment: {}}}', 'enviroment: is unknown here'],
    ['name: x\nservices: {a: {image: x, volumes_from: [b]}}', 'volumes_from: is not supported'],
    ['name: x\nservices: {a: {image: x, deploy: {replicas: "3"}}}', 'must be an integer'],
    ['services: {a: {image: x, ports: [{target: 1, published: 8-9, mode: host}]}}', 'must be an integer'],
    ['secrets: {a: {environment: OTHER}}', 'secrets.a.environment: the variable OTHER is not set'],
    ['secrets: {a: {content: x}}', 'content: is unknown here'],
    ['configs: {a: {content: x, file: y}}', 'has more than one of file, content'],
    ['configs: {a: {content: ""}}', 'is empty'],
  ])('does not make %j valid', (text, message) => expect(() => read(text)).toThrow(message));
});

it('warns about a date without quotes', () => {
  const warnings = (value: string) =>
    read(`services: {a: {image: x, environment: {SINCE: ${value}}}}`).warnings;
  expect(warnings('2024-03-05')).toMatchObject([
    { path: 'services.a.environment.SINCE', message: expect.stringContaining('put it in quotes') },
  ]);
  expect(warnings('"2024-03-05"')).toEqual([]);
});

describe('a variables file', () => {
  const parse = (text: string) =>
    parseVariablesFile({ name: '.env', text }, (name) => (name === 'SHELL_SET' ? 'shell' : null));

  it.each([
    ['A=1', '1'],
    ['\ufeffA=1\r\nB=2\r\n', '1'],
    ['B=2\rA=1\rC=3', '1'],
    ['# comment\n\n  export A = a b  # comment', 'a b'],
    ['A: 1', '1'],
    ['A=', ''],
    ['A=x#y=z', 'x#y=z'],
    ['A=1\nA=2\nA', '2'],
    ["A='$2y$10$abc \\n' # comment", '$2y$10$abc \\n'],
    ["A='it\\'s'", "it's"],
    ['A="x\\n\\"y\\" \\$B $$B"', 'x\n"y" $B $B'],
    ['A="one\r\ntwo"\nB=3', 'one\ntwo'],
    ['B=b\nA=${B}-$SHELL_SET-${U:-d}-${B:+e}-5$', 'b-shell-d-e-5$'],
  ])('%j gives %j', (text, value) => {
    const { variables, warnings } = parse(text);
    expect([variables.get('A'), warnings]).toEqual([value, []]);
  });

  it('warns, without the value, if a $ empties a part of it', () =>
    expect(parse('\nA=$2y$10$abc').warnings).toEqual([
      { file: '.env', line: 2, path: 'A', message: expect.not.stringContaining('abc') },
    ]));

  it.each([
    ['A="x\ny"\nmy password', '.env:3: expected NAME=VALUE'],
    ['A="x', '.env:1: A: has a " without its end'],
    ["A='x'y", 'has text after the closing'],
    ['A=${U:?}', 'needs the variable U'],
    [`A=xxxxxxxx\n${'A=$A$A$A$A\n'.repeat(30)}`, 'expands to more than 16 MiB'],
  ])('%j is refused', (text, message) => expect(() => parse(text)).toThrow(message));
});
