// The rules of the spec policy, one case for each.
import { describe, expect, it } from 'vitest';
import { changesHostAccess, classifyWrite } from '../../shared/spec-policy/classify.ts';
import { serviceFields } from '../../shared/spec-policy/fields.ts';
import { normalizeSpec } from '../../shared/spec-policy/normalize.ts';

type Spec = Record<string, unknown>;
const normalize = (spec: Spec): Spec => normalizeSpec(serviceFields, spec);
const task = (TaskTemplate: Spec): Spec => ({ TaskTemplate });
const container = (ContainerSpec: Spec): Spec => task({ ContainerSpec });
const mount = (fields: Spec): Spec => container({ Mounts: [{ Target: '/x', ...fields }] });
const bind = (Source: string): Spec => mount({ Type: 'bind', Source });
const volume = (Options: Spec, Name = ''): Spec =>
  mount({ Type: 'volume', Source: 'data', VolumeOptions: { DriverConfig: { Name, Options } } });
const log = (Options: Spec): Spec => task({ LogDriver: { Name: 'syslog', Options } });
const levelsOf = (spec: Spec, stored?: Spec): string[] =>
  classifyWrite(normalize(spec), stored).map(({ level }) => level);

describe('normalizing', () => {
  it('folds keys and enum values as Go does, and keeps the keys of maps', () => {
    const spec = {
      'ta\u017f\u212atemplate': {
        containerspec: { MOUNTS: [{ type: 'B\u0131ND' }], labels: { a: '', A: '' } },
      },
    };
    expect(normalize(spec)).toEqual(container({ Mounts: [{ Type: 'bind' }], Labels: { a: '', A: '' } }));
  });

  it.each([undefined, null, ''])('treats the mount type %j as bind', (Type) => {
    expect(normalize(mount({ Type }))).toEqual(mount({ Type: 'bind' }));
  });

  it('keeps null, which removes a field in a change', () => {
    expect(normalize({ updateconfig: null })).toEqual({ UpdateConfig: null });
  });

  it.each([
    [container({ Mounts: [], mounts: null }), 'TaskTemplate.ContainerSpec.Mounts is given twice'],
    [container({ Mounts: [null] }), 'Mounts[0] must be an object'],
    [container({ Mounts: {} }), 'Mounts must be a list'],
    [mount({ Source: ['/'] }), 'Source must be a string'],
    [volume({ o: ['bind'] }), 'Options must be an object with string values'],
    [JSON.parse('{"TaskTemplate": {"__proto__": {}}}'), '__proto__ is not a valid field name'],
  ])('rejects %j', (spec, message) => {
    expect(() => normalize(spec)).toThrow(message);
  });
});

describe('classifying', () => {
  it.each([
    volume({ type: 'nfs', o: 'addr=nas.example,rw', device: ':/export/{{index .Service.Labels "a"}}' }),
    volume({
      type: 'cifs',
      o: 'username={{.Service.Name}},password=bindweed',
      device: '//nas.example/share',
    }),
    volume({ type: 'tmpfs', device: 'tmpfs', o: 'size=1m' }),
    volume({ size: '1G' }),
    volume({ type: 'gp3', name: '{{.Task.Slot}}' }, 'rexray/ebs'),
    mount({ Type: 'volume', Source: '{{.Service.Name}}-{{.Task.Slot}}' }),
    mount({ Type: 'tmpfs' }),
    mount({ Type: 'cluster', Source: 'group:db' }),
    container({ Sysctls: { 'net.core.somaxconn': '1024' }, CapabilityDrop: ['ALL'] }),
    container({ Privileges: { SELinuxContext: { Disable: false }, Seccomp: { Mode: 'default' } } }),
    log({ 'syslog-address': 'unixgram:///dev/log' }),
    log({ 'syslog-address': 'tcp+tls://logs.example:6514', 'syslog-tls-ca-cert': '/etc/ssl/ca.pem' }),
  ])('needs no permission for %j', (spec) => {
    expect(levelsOf(spec)).toEqual([]);
  });

  it.each([
    bind('/srv/{{.Service.Name}}/{{ .Task.Slot }}'),
    volume({ type: 'none', o: 'bind', device: '/srv' }),
    volume({ type: 'nfs', o: 'ro,rbind', device: '/srv' }),
    volume({ type: 'ext4', device: '/dev/example1' }),
    volume({ device: '/srv' }, 'plugin'),
    container({ Privileges: { AppArmor: { Mode: 'DISABLED' } } }),
    { networks: [{ target: 'host' }] },
    log({ 'fluentd-address': 'unix:///run/fluent/socket' }),
  ])('needs service:privileged for %j', (spec) => {
    expect(levelsOf(spec)).toEqual(['privileged']);
  });

  it.each([
    bind('/{{"run"}}/docker.sock'),
    bind('/{{.Service.Name}}'),
    bind('/srv/{{.Service.Labels.path}}'),
    bind('/srv/{{.Task.Slot}}/../..'),
    mount({ Type: 'npipe', Source: '/srv' }),
    mount({ Type: 'future' }),
    volume({ type: 'proc', device: 'proc' }),
    volume({ type: 'proc', device: '/srv' }, 'local'),
    volume({ type: 'ext4', device: 'dev/example1' }),
    volume({ type: 'overlay', device: 'overlay', o: 'lowerdir=/srv:/run' }),
    volume({ type: 'none', o: 'bind', device: 'run' }),
    volume({ type: 'none', o: 'bind', device: '/var/run/../proc' }),
    volume({ type: 'none', o: '{{"bi"}}nd', device: '{{"/"}}' }),
    volume({ type: 'nfs', o: 'ro,{{.Service.Name}}', device: '/' }),
    volume({ type: 'nfs', o: 'addr={{.Service.Labels.a}}', device: '/' }),
    volume({ type: '{{"proc"}}', device: 'proc' }),
    log({ 'syslog-address': 'UNIX:///run/%64ocker.sock' }),
    log({ 'syslog-tls-key': '/var/lib/docker/swarm/certificates/swarm-node.key' }),
    task({ Runtime: 'plugin', PluginSpec: { Privileges: [{ Name: 'mount', Value: ['/'] }] } }),
    container({ Privileged: true }),
  ])('needs service:engine for %j', (spec) => {
    expect(levelsOf(spec)).toEqual(['engine']);
  });

  const classifyVolume = (options: Spec, driver?: string) =>
    classifyWrite(
      normalize(volume({ type: 'none', o: 'bind', device: '/srv/a', ...options }, driver)),
      undefined,
    );

  it.each<[Spec, boolean]>([
    [{}, false],
    [{ type: '', o: 'rbind' }, false],
    [{ type: 'bind', o: 'defaults,bind,uid=1000' }, false],
    [{ o: 'bind,ro' }, true],
    [{ o: 'ro,bind,rw' }, false],
    [{ o: 'bind, ro' }, false],
    [{ o: 'rbind,ro' }, false],
  ])('names the folder of a volume with %j, read-only: %s', (options, readOnly) => {
    expect(classifyVolume(options)).toMatchObject([
      { resources: [{ kind: 'HOST_PATH', name: '/srv/a', readOnly }] },
    ]);
  });

  it.each<[Spec, string, string?]>([
    [{ device: '/srv/a/../b' }, 'without ..'],
    [{ device: './data' }, 'as an absolute path'],
    [{ device: '/srv/{{.Task.Slot}}' }, 'without a template'],
    [{ o: 'bind,{{.Service.Labels.a}}' }, 'o: bind'],
    [{ o: 'bind,rshared' }, 'remove rshared'],
    [{ o: 'bind,remount' }, 'remove remount'],
    [{ type: 'proc', o: 'BIND' }, 'o: bind'],
    [{ type: 'bind', o: '' }, 'o: bind'],
    [{ type: 'cifs' }, 'type: none'],
    [{ type: 'ext4', o: '', device: '/dev/example1' }, 'mount the disk'],
    [{ size: '1G' }, 'leave out all options'],
    [{}, 'leave out its driver', 'plugin'],
  ])('names no folder for a volume with %j, but what to write', (options, remedy, driver) => {
    expect(classifyVolume(options, driver).map((finding) => [finding.resources, finding.remedy])).toEqual([
      [undefined, expect.stringContaining(remedy)],
    ]);
  });

  it('accepts an unknown field only where and as the engine stores it', () => {
    const stored = mount({ Type: 'volume', Source: 'a', Future: { x: 1, y: 2 } });
    expect(
      levelsOf(mount({ Type: 'volume', Source: 'a', Future: { y: 2, x: 1 }, ReadOnly: true }), stored),
    ).toEqual([]);
    expect(levelsOf(mount({ Type: 'volume', Source: 'a', Future: { x: 2, y: 2 } }), stored)).toEqual([
      'engine',
    ]);
    expect(levelsOf(mount({ Type: 'volume', Source: 'b', Future: { x: 1, y: 2 } }), stored)).toEqual([
      'engine',
    ]);
  });

  const timeZone = (fields: object): Spec =>
    mount({ Type: 'bind', Source: '/etc/localtime', ReadOnly: true, ...fields });

  it.each(['/etc/localtime', '/etc/timezone', '/usr/share/zoneinfo'])(
    'needs nothing for %s if it is read-only',
    (Source) => {
      expect(levelsOf(timeZone({ Source }))).toEqual([]);
      expect(levelsOf(timeZone({ Source, ReadOnly: false }))).toEqual(['privileged']);
    },
  );

  it.each([
    { Source: '/usr/share/zoneinfo/../../../etc' },
    { Source: '/usr/share/zoneinfo/UTC' },
    { Source: '/etc/LOCALTIME' },
    { ReadOnly: 'false' },
    { BindOptions: { propagation: 'RSHARED' } },
    { BindOptions: { CreateMountpoint: true } },
    { BindOptions: { ReadOnlyNonRecursive: true } },
  ])('makes no exception for a time zone bind with %j', (fields) => {
    expect(levelsOf(timeZone(fields))).toEqual(['privileged']);
  });

  it.each([
    [false, { ForceUpdate: 1 }],
    [false, { Placement: { Constraints: ['node.id==a', 'node.ID!=b', 'node.ID==c'] } }],
    [false, { Placement: { Constraints: ['node.id==a'] } }],
    [true, { Placement: { Constraints: ['node.ID!=b'] } }],
    [true, { Placement: { Constraints: ['node.id==a', 'node.role==manager'] } }],
    [true, { Placement: { Constraints: ['node.id==a'], MaxReplicas: 2 } }],
    [true, { ForceUpdate: 1, ContainerSpec: { Image: 'other' } }],
  ])('needs host access (%s) for the change %j, whatever the labels claim', (expected, change) => {
    const TaskTemplate = {
      ContainerSpec: { Image: 'app' },
      Placement: { Constraints: ['node.id==a', 'node.ID!=b'] },
    };
    const Labels = { 'skep.temporary.pin.a': 'operation' };
    expect(
      changesHostAccess({ Labels, TaskTemplate }, { TaskTemplate: { ...TaskTemplate, ...change } }),
    ).toBe(expected);
  });

  it('checks a change of labels only where a host path comes from them', () => {
    const relabel = (spec: Spec): boolean => changesHostAccess(spec, { ...spec, Labels: { path: '..' } });
    expect(relabel(bind('/srv/{{.Service.Labels.path}}'))).toBe(true);
    expect(relabel(bind('/srv'))).toBe(false);
  });
});
