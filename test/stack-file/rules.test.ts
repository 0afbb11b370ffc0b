// One small case for each surprising rule that Docker has for stack files. The values are those of docker/cli
// 28.5.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of stack files look like that.
import { describe, expect, it } from 'vitest';
import { formatStackConfig } from '../../stack-file/format-config.ts';
import { loadStack } from '../../stack-file/load.ts';
import { readStack, type Stack } from '../../stack-file/stack.ts';

const outside = new Map([
  ['A', 'va'],
  ['B', 'true'],
  ['E', ''],
  ['M', '0440'],
  ['N', '3'],
  ['HOME', '/home/op'],
]);
const onDisk: Record<string, string> = {
  '/base/quoted.env': 'A2="q" # c\n',
  '/base/export.env': 'export A2=1\n',
  '/base/z.env': 'Z=1\nKEEP=2\r\n',
  '/base/c.txt': 'text',
  '/base/empty.txt': '',
  '/base/large.txt': 'x'.repeat(512_000),
};

const read = (...texts: string[]): Stack =>
  readStack(
    's',
    texts.map((text, index) => ({ name: `${index + 1}.yml`, text })),
    {
      folder: '/base',
      getVariable: (name) => outside.get(name) ?? null,
      readFile: (path) => {
        const text = onDisk[path];
        if (text === undefined) throw new Error('no such file');
        return new TextEncoder().encode(text);
      },
    },
  );

const firstSpec = ({ services }: Stack): any => services[0]?.spec;
/** The specification of service `a`, of what stands after its image. */
const specOf = (rest: string, ...more: string[]): any =>
  firstSpec(read(`services: {a: {image: x, ${rest}}}${more[0] ?? ''}`, ...more.slice(1)));
const containerOf = (rest: string, ...more: string[]): any =>
  specOf(rest, ...more).TaskTemplate.ContainerSpec;
const labelOf = (value: string): unknown => containerOf(`labels: {a: ${value}}`).Labels.a;
const warningsOf = (rest: string, top = ''): string =>
  read(`services: {a: {image: x, ${rest}}}${top}`)
    .warnings.map(({ message }) => message)
    .join('\n');

describe('the value of a label', () => {
  it.each([
    ['0755', '493'],
    ['2024-01-02', '2024-01-02 00:00:00 +0000 UTC'],
    ['yes', 'yes'],
    ['1.10', '1.1'],
    ['1e3', '1000'],
    ['1000000.0', '1e+06'],
    ['0.00001', '1e-05'],
    ['0b101', '5'],
    ['1_000', '1000'],
    ['-0x10', '-16'],
    ['0189', '189'],
    ['0o8', '0o8'],
    ['18446744073709551615', '18446744073709551615'],
    ['22:22', '22:22'],
    ['!foo bar', 'bar'],
    ['!!str 012', '012'],
    ['"$A-b/$A"', 'va'],
    ['"$A:8080"', 'va:8080'],
    ['"$A:-8080"', 'va'],
    ['"${U:-${A}}"', '${A}'],
    ['"${E:?need it-now}"', 'now'],
    ['"${U?msg} $A"', ' va'],
    ['"$$A ${E-x}${E:-y}"', '$A y'],
    ['', ''],
  ])('%s is %s', (written, value) => expect(labelOf(written)).toBe(value));
});

describe('a file is refused, with the reason and the line', () => {
  it.each([
    ['version: 3.8', '1.yml:1: version: must be a string'],
    ['version: "2.4"', 'unsupported Compose file version: 2.4'],
    ['x-note: "5$"', 'x-note: invalid $'],
    [
      'include: x',
      'include: is unknown here (Additional property is not allowed); only docker compose knows it',
    ],
    ['web: {image: x}', 'put services below services:'],
    ['x-a: 1\nx-b: "open\nx-c: 1\n', '1.yml:2: a quote begins in this line and has no end'],
    ['services:', 'services: must be a mapping, but it is empty'],
    ['[a]', 'the top must be a mapping'],
    ['# nothing\n', '1.yml:1: the file is empty'],
    ['```yaml\nservices: {}\n```', '1.yml:1: ``` is no YAML; remove this line'],
    ['a: &a [*a]', 'it is nested too deeply'],
    ['x-a: {1: b}', 'the key 1 is a number'],
    ['x-a: .inf', '.inf is not supported'],
    ['x-a: 1\nx-b: 2\nx-a: 3', '1.yml:3: the key x-a is already in line 1'],
    ['version: "3.3"\nx-a: 1', 'x-a: is unknown here'],
    ['version: "3.5"\nservices: {a: {image: x, init: true}}', 'needs version "3.7"'],
    [
      'services:\n  a:\n    image: x\n    networks: [n1]',
      '1.yml:4: services.a.networks: undefined network "n1"',
    ],
    ['configs: {c: {file: missing}}', 'configs.c.file: /base/missing: no such file'],
    ['configs: {c: {}}', 'configs.c: needs a file'],
    ['secrets: {c: {file: empty.txt}}', 'is empty, which the engine refuses'],
    ['secrets: {c: {file: large.txt}}', 'has 512000 bytes; at most 511999 are possible'],
  ])('%s', (text, message) => expect(() => read(text)).toThrow(message));

  it.each([
    ['labels: {a: true}', 'services.a.labels.a: must be a string'],
    ['labels: {a: "cost: 5$"}', 'invalid $'],
    ['labels: {a: "${U:?set U}"}', 'the variable U is required: set U'],
    ['environment: {1: x}', 'the key 1 is a number'],
    ['tty: yes', 'services.a.tty: must be a boolean; write true or false, without quotes'],
    ['deploy: {replicas: "3"}', 'replicas: must be an integer; remove the quotes'],
    ['init: $B', 'services.a.init: must be a boolean'],
    ['user: 1000', 'must be a string; put it in quotes'],
    ['replicas: 2', 'it belongs under deploy:'],
    ['environment: [A: b]', 'the colon after A makes it a mapping; write A=…'],
    ['networks: [n: ]', 'remove the colon after n'],
    ['ports: -"80:80"', 'write a space after each -'],
    ['healthcheck: {test: [curl, localhost]}', 'healthcheck.test: a list must begin with CMD or CMD-SHELL'],
    ['volumes: ["/a:data"]', 'the target data must be an absolute path'],
    ['healthcheck: {interval: 100us}', 'healthcheck.interval: must be at least 1ms'],
    ['deploy: {mode: global-job, update_config: {parallelism: 1}}', 'does not fit the mode global-job'],
    ['ports: ["80:80", "80:80"]', 'services.a.ports.1: is the same as item 1'],
    ['ports: ["80-81:90-92"]', 'ranges of different length'],
    ['env_file: export.env', 'the name "export A2" contains a space; remove export'],
    ['env_file: missing.env', 'missing.env: no such file'],
    ['volumes: ["/a:/b:nocopy"]', 'volume options do not fit the type bind'],
    ['volumes: ["vol:/data:ro:x"]', 'too many colons'],
    ['volumes: ["vol:/data"]', 'undefined volume "vol"'],
    ['deploy: {mode: global, replicas: 1}', 'services.a.deploy.replicas: does not fit the mode global'],
    ['deploy: {resources: {limits: {cpus: true}}}', 'cpus: must be a string'],
    ['deploy: {resources: {limits: {cpus: "0.0000000001"}}}', 'too precise'],
    ['stop_grace_period: 10', 'must be a string'],
    ['stop_grace_period: 1d', 'is not a duration'],
    ['configs: [c]', 'undefined config "c"'],
    ['healthcheck: {test: x, disable: true}', 'has both test and disable'],
    ['command: "sh -c \'x"', "has a ' without its end"],
    ['mem_limit: 5m', 'use deploy.resources.limits.memory'],
    ['restart: sometimes', 'sometimes is unknown'],
    ['depends_on: b', 'depends_on: must be a list'],
    [
      'Environment: {A: 1}',
      'is unknown here (Additional property is not allowed); did you mean environment?',
    ],
    ['deploy: {endpoint_mode: dnsr}', 'deploy.endpoint_mode: dnsr is unknown; use vip, dnsrr'],
    ['deploy: {restart_policy: {condition: always}}', 'always is unknown; use any, on-failure, none'],
    [
      'deploy: {update_config: {failure_action: rolback}}',
      'rolback is unknown; use pause, continue, rollback',
    ],
    ['deploy: {update_config: {max_failure_ratio: 20}}', 'must be between 0 and 1'],
    ['deploy: {placement: {constraints: ["node.role = manager"]}}', 'is no constraint such as'],
    [
      'deploy: {placement: {constraints: ["node.labels.zone == $E"]}}',
      'constraints.0: "node.labels.zone == "',
    ],
    ['deploy: {resources: {limits: {memory: 512}}}', 'must be a string'],
    ['deploy: {resources: {limits: {memory: "512"}}}', 'must be at least 4M; without a unit it counts bytes'],
    ['deploy: {resources: {reservations: {cpus: "0.0001"}}}', 'must be at least 0.001'],
  ])('%s', (rest, message) => expect(() => specOf(rest)).toThrow(message));

  it('also where an engine would refuse it only after half of the stack is deployed', () => {
    for (const image of ['x:$E', '$E/x', 'r.io/$E/x', 'x $A'])
      expect(() => read(`services: {a: {image: "${image}"}}`)).toThrow('is not a valid image');
    for (const image of ['localhost:5000/x', `x@sha256:${'ab'.repeat(32)}`, 'r.io:5/y/x:1'])
      expect(read(`services: {a: {image: "${image}"}}`).services).toHaveLength(1);
    expect(() => read('services: {bb1.24: {image: x}}')).toThrow(
      '1.yml:1: services.bb1.24: s_bb1.24 cannot be the name of a service; use letters and digits, with - and _',
    );
    expect(() => specOf('networks: [n]', '\nnetworks: {n: {name: my net}}')).toThrow(
      'networks.n: my net cannot',
    );
    expect(() => specOf('user: x', `\nconfigs: {${'c'.repeat(63)}: {file: c.txt}}`)).toThrow(
      'than 64 characters',
    );
    const two = (mode: string): string =>
      `services: {a: {image: x, ports: ["80:80"]}, b: {image: x, ports: [{target: 1, published: 80, mode: ${mode}}]}}`;
    expect(() => read(two('host'))).toThrow('services.b.ports: the port 80/tcp is also published by a');
    expect(
      read(two('host').replace('"80:80"', '{target: 1, published: 80, mode: host}')).services,
    ).toHaveLength(2);
  });

  it('with all problems in line order', () => {
    const text =
      'services:\n  a.b:\n    image: ":1"\n    deploy: {endpoint_mode: x, replicas: -1}\n  c:\n    user: x';
    expect(() => read(text)).toThrow(/^1.yml:2: .*\n1.yml:3: .*\n1.yml:4: .*\n1.yml:4: .*\n1.yml:5: .*$/);
  });

  it('also where two configs have one target, or two files differ in their version', () => {
    expect(() => specOf('configs: [c, c]', '\nconfigs: {c: {file: c.txt}}')).toThrow(
      'two configs have the target c',
    );
    expect(() => read('version: "3.8"', 'services: {}')).toThrow(
      '2.yml:1: version: is 3.13 here, but 3.8 in 1.yml',
    );
  });
});

describe('a service', () => {
  it.each([
    ['environment: {HOME: ""}', ['HOME=/home/op']],
    ['environment: {a: 2, a-b: 3, a_: 1, Q: }', ['Q', 'a-b=3', 'a=2', 'a_=1']],
    ['env_file: quoted.env', ['A2="q" # c']],
    ['env_file: z.env, environment: [Z]', ['KEEP=2', 'Z']],
    ['environment: ["$A=x"]', ['va=x']],
    ['environment: {"$A": x}', ['$A=x']],
  ])('%s gives the environment %j', (rest, env) => expect(containerOf(rest).Env).toEqual(env));

  it.each([
    ['command: "echo a #b"', { Args: ['echo', 'a'] }],
    ['command: sh -c "echo $HOME"', { Args: ['sh', '-c', 'echo /home/op'] }],
    ['command: sh -c "echo $$HOME"', { Args: ['sh', '-c', 'echo $HOME'] }],
    [`command: 'a "b c" "" d\\ e'`, { Args: ['a', 'b c', '', 'd e'] }],
    ['entrypoint: [a], command: [b]', { Command: ['a'], Args: ['b'] }],
    ['volumes: ["~x:/x"]', { Mounts: [{ Type: 'bind', Source: '/home/opx', Target: '/x' }] }],
    [
      'volumes: ["./a/../b:/x:ro"]',
      { Mounts: [{ Type: 'bind', Source: '/base/b', Target: '/x', ReadOnly: true }] },
    ],
    ['volumes: ["/i/../j//k:/x"]', { Mounts: [{ Type: 'bind', Source: '/i/../j//k', Target: '/x' }] }],
    ['healthcheck: {test: NONE}', { Healthcheck: { Test: ['CMD-SHELL', 'NONE'] } }],
    ['healthcheck: {disable: true}', { Healthcheck: { Test: ['NONE'] } }],
    ['stop_grace_period: "0"', { StopGracePeriod: 0 }],
    ['stop_grace_period: 1h2m3.5s4ms', { StopGracePeriod: 3_723_504_000_000 }],
    [
      'cap_add: [net_admin], cap_drop: [all, NET_ADMIN]',
      { CapabilityAdd: ['CAP_NET_ADMIN'], CapabilityDrop: ['ALL'] },
    ],
    ['tty: $B', { TTY: true }],
    ['extra_hosts: {b: 1.2.3.4, a: "[::1]"}', { Hosts: ['::1 a', '1.2.3.4 b'] }],
    ['extra_hosts: ["b=1.2.3.4", "a:::1"]', { Hosts: ['1.2.3.4 b', '::1 a'] }],
  ])('%s gives %j', (rest, part) => expect(containerOf(rest)).toMatchObject(part));

  it.each([
    ['ports: [22:22]', [{ TargetPort: 22, PublishedPort: 22, PublishMode: 'ingress', Protocol: 'tcp' }]],
    ['ports: [":80"]', [{ TargetPort: 80, PublishMode: 'ingress', Protocol: 'tcp' }]],
    ['ports: ["80:80", "80:80/tcp"]', [{ PublishedPort: 80 }, { PublishedPort: 80 }]],
    [
      'ports: ["9100-9101:93/UDP"]',
      [
        { PublishedPort: 9100, TargetPort: 93, Protocol: 'udp' },
        { PublishedPort: 9101, TargetPort: 93 },
      ],
    ],
    ['ports: [{target: 80, published: $N}]', [{ TargetPort: 80, PublishedPort: 3 }]],
  ])('%s gives %j', (rest, ports) => expect(specOf(rest).EndpointSpec.Ports).toMatchObject(ports));

  it('has the mode of a variable as a decimal number, and the mode of a job', () => {
    expect(
      containerOf('configs: [{source: c, mode: $M}]', '\nconfigs: {c: {file: c.txt}}').Configs[0].File.Mode,
    ).toBe(440);
    expect(specOf('deploy: {mode: replicated-job, replicas: 3}').Mode).toEqual({
      ReplicatedJob: { MaxConcurrent: 3, TotalCompletions: 3 },
    });
    expect(specOf('deploy: {labels: {com.docker.stack.namespace: x}}').Labels).toMatchObject({
      'com.docker.stack.namespace': 's',
    });
  });

  it.each([
    ['50M', 52_428_800],
    ['4194304.5b', 4_194_304],
    ['1.5 GiB', 1_610_612_736],
  ])('%s of memory are %i bytes', (text, bytes) =>
    expect(
      specOf(`deploy: {resources: {limits: {memory: ${text}}}}`).TaskTemplate.Resources.Limits.MemoryBytes,
    ).toBe(bytes),
  );

  it.each([
    ['"0.5"', 5e8],
    ['"1/4"', 2.5e8],
    ['"1e-1"', 1e8],
  ])('%s processors', (text, nano) =>
    expect(
      specOf(`deploy: {resources: {limits: {cpus: ${text}}}}`).TaskTemplate.Resources.Limits.NanoCPUs,
    ).toBe(nano),
  );

  it.each([
    ['always', { Condition: 'any' }],
    ['"no"', undefined],
    ['on-failure:3', { Condition: 'on-failure', MaxAttempts: 3 }],
  ])('restart: %s', (text, policy) =>
    expect(specOf(`restart: ${text}`).TaskTemplate.RestartPolicy).toEqual(policy),
  );

  it('has its own name as an alias in its networks, except in host networks', () => {
    expect(specOf('networks: {default: {aliases: [a]}}').TaskTemplate.Networks).toEqual([
      { Target: 's_default', Aliases: ['a', 'a'] },
    ]);
    expect(
      specOf('networks: [h]', '\nnetworks: {h: {external: true, name: host}}').TaskTemplate.Networks,
    ).toEqual([{ Target: 'host' }]);
  });
});

describe('several files', () => {
  const base = (rest: string): string => `services: {a: {image: x, ${rest}}}`;
  it('drop what docker drops, with a warning', () => {
    const ports = read(base('ports: [80, 81]'), 'services: {a: {user: u}}');
    expect(firstSpec(ports).EndpointSpec.Ports).toMatchObject([{ TargetPort: 81 }]);
    expect(ports.warnings.map(({ message }) => message)).toContainEqual(expect.stringContaining('1 lost'));
    const logging = read(base('logging: {driver: a}'), 'services: {a: {logging: {options: {b: c}}}}');
    expect(firstSpec(logging).TaskTemplate.LogDriver).toEqual({ Name: 'a' });
    expect(logging.warnings.map(({ message }) => message)).toContainEqual(
      expect.stringContaining('drops these options'),
    );
  });

  it('are merged field by field', () => {
    const merged = read(
      `${base(
        'tty: true, healthcheck: {test: [CMD, a]}, command: b, environment: {K: 1, L: 2}, deploy: {replicas: 2}, networks: [n]',
      )}\nnetworks: {n: {driver: x}}`,
      'services: {a: {tty: false, healthcheck: {test: [CMD, c]}, command: d, environment: {K: "", L: 3}, deploy: {replicas: 0}}}\nnetworks: {n: }',
    );
    const { TaskTemplate, Mode } = firstSpec(merged);
    expect(TaskTemplate.ContainerSpec).toMatchObject({
      TTY: true,
      Args: ['d'],
      Env: ['K=1', 'L=3'],
      Healthcheck: { Test: ['CMD', 'a', 'CMD', 'c'] },
    });
    expect(Mode).toEqual({ Replicated: { Replicas: 0 } });
  });

  it('use only the first YAML document of each', () => {
    expect(read('services: {a: {image: x}}\n---\nservices: {b: {image: x}}').services).toHaveLength(1);
  });
});

it.each(['\n', '\r\n', '\r'])('reads lines that end with %j', (end) => {
  const text = ['\ufeffservices:', '  a:', '    image: x', '    user: "7"', ''].join(end);
  expect(containerOf('', '', text).User).toBe('7');
});

it('merges mappings as YAML says', () => {
  const text = `
x-a: &a {image: a, user: a}
x-b: &b {image: b, hostname: b}
services:
  s: {<<: [*a, *b], user: own}`;
  expect(firstSpec(read(text)).TaskTemplate.ContainerSpec).toMatchObject({
    Image: 'a:latest',
    User: 'own',
    Hostname: 'b',
  });
});

describe('a warning names what docker ignores', () => {
  it.each([
    ['ports: ["127.0.0.1:80:80"]', 'open on all addresses'],
    ['restart: "no"', 'tasks still restart'],
    ['oom_score_adj: 5', 'without a warning from Docker'],
    ['container_name: x', 'gets its own name'],
    ['hostname: $U', 'the variable U is not set'],
    ['labels: {a: "${U?msg} $A"}', 'docker ignores this error'],
    ['env_file: quoted.env', 'quotes and comments are part of the value of A2'],
  ])('%s', (rest, message) => expect(warningsOf(rest)).toContain(message));

  it('once for all services that are the same', () => {
    const services = [1, 2, 3, 4, 5, 6].map((n) => `  s${n}: {image: x, restart: always}`);
    expect(read(['services:', ...services].join('\n')).warnings).toEqual([
      {
        file: '1.yml',
        line: 2,
        path: 'services.s1.restart',
        message: 'is ignored in a swarm; use deploy.restart_policy instead; also in line 3, 4, 5 and 2 more',
      },
    ]);
  });

  it('also of a volume with a name of one letter, and of modes', () => {
    expect(warningsOf('volumes: ["v:/data"]', '\nvolumes: {v: }')).toContain('a drive of Windows');
    expect(warningsOf('configs: [{source: c, mode: 444}]', '\nconfigs: {c: {file: c.txt}}')).toContain(
      'write 0444',
    );
  });
});

it('prints one file of several as docker stack config does', () => {
  const files = [
    'services: {a: {image: x, ports: [80], deploy: {resources: {limits: {memory: 50M}}}, environment: {AB: , CD: yes}}}',
    'services: {a: {stop_grace_period: 90s, init: false, deploy: {replicas: 0}, volumes: ["./d:/d"]}}\nx-a: 1',
  ];
  const loaded = loadStack(
    files.map((text, index) => ({ name: `${index}.yml`, text })),
    { folder: '/base', getVariable: () => null, readFile: () => new Uint8Array() },
  );
  // As docker 28.2.2, but for the order of keys within ports and volumes.
  expect(formatStackConfig(loaded)).toBe(`version: "3.13"
services:
  a:
    deploy:
      replicas: 0
      resources:
        limits:
          memory: "52428800"
    environment:
      AB: null
      CD: "yes"
    image: x
    init: false
    ports:
      - mode: ingress
        protocol: tcp
        target: 80
    stop_grace_period: 1m30s
    volumes:
      - source: /base/d
        target: /d
        type: bind
`);
});
