// Which rejected tasks and which disks are a fault of their node.
import { describe, expect, it } from 'vitest';
import {
  addRejection,
  confirmRejections,
  isRejection,
  type NodeRejections,
  noteStartsElsewhere,
  removeAvoided,
  removeDisproved,
} from '../../../../../server/features/monitoring/node-faults/rejections.ts';
import { isDiskFull } from '../../../../../server/features/monitoring/node-faults/track-disks.ts';
import { Failure } from '../../../../../server/platform/failure.ts';
import type { RegistryFault } from '../../../../../server/swarm/clusters/health/node-faults.ts';
import type { NodeObservation } from '../../../../../server/swarm/clusters/observe/observation.ts';
import {
  classifyRegistryError,
  explainRegistryError,
} from '../../../../../server/swarm/registries/read-image.ts';
import { findNodeError } from '../../../../../server/swarm/tasks/node-errors.ts';
import type { Task } from '../../../../../server/swarm/tasks/tasks.ts';
import { at } from '../../../../support/at.ts';
import { buildService, parseHistory, type ServiceOptions } from '../../../../support/task-history.ts';

const vxlan =
  'network sandbox join failed: subnet sandbox join failed for "10.0.3.0/24": error creating vxlan interface: file exists';
const readOnly = `mkdir /var/lib/docker/containers/${'ab'.repeat(32)}: read-only file system`;
const volume = '/var/lib/docker/volumes/data';
const readOnlyVolumes = `create data: error while creating volume root path '${volume}': mkdir ${volume}: read-only file system`;
const unknown = 'invalid pool request: Pool overlaps with other one on this address space';
const image = 'registry.test/app:1';
const noImage = `No such image: ${image}`;
const unreachable = { image, error: 'connection refused' };

const buildTask = (state: string, seconds: number, fields: Partial<Task> = {}): Task => ({
  ...at(parseHistory(`${state} ${seconds} ${seconds}`), 0),
  image,
  ...fields,
});

type Options = { count?: number; startsElsewhere?: boolean; service?: ServiceOptions };

/** The node rejects tasks of each service from the second 100 on. Another node has run one since the second 0. */
const reject = (error: string, serviceIds: string[], options: Options = {}): NodeRejections => {
  const { count = 2, startsElsewhere = true } = options;
  const rejections: NodeRejections = new Map();
  for (const serviceId of serviceIds) {
    const service = { ...buildService(options.service ?? {}), id: serviceId };
    for (let index = 0; index < count; index += 1)
      addRejection(rejections, service, buildTask('rejected', 100 + index, { serviceId, error }), 0);
    const others = startsElsewhere ? [buildTask('running', 0, { serviceId, nodeId: 'other' })] : [];
    noteStartsElsewhere(rejections.get(serviceId) ?? expect.fail(), 'n0', service, others);
  }
  return rejections;
};

const confirm = (
  rejections: NodeRejections,
  registry: RegistryFault | null = null,
  nowMs = 20_000,
): string[] => confirmRejections(rejections, registry, nowMs).map(({ serviceId }) => serviceId);

describe('rejected tasks', () => {
  it.each([
    ['rejected', vxlan, true],
    ['failed', `starting container failed: ${vxlan}`, true],
    ['rejected', readOnly, true],
    ['rejected', unknown, true],
    ['rejected', noImage, true],
    ['rejected', 'error creating overlay mount to /var/lib/docker/overlay2/x/merged: invalid argument', true],
    ['rejected', 'invalid mount config for type "bind": bind source path does not exist: /srv', false],
    ['rejected', 'image with reference app:1 was found but does not match the specified platform', false],
    ['rejected', 'create data: error looking up volume plugin nfs: plugin "nfs" not found', false],
    ['rejected', 'assigned node no longer meets constraints', false],
    ['rejected', 'node is missing network attachments, ip addresses may be exhausted', false],
    ['rejected', 'error while removing network: unknown network app_default id n1', false],
    ['rejected', 'mkdir /var/lib/docker/overlay2/x: no space left on device', false],
    ['failed', 'task: non-zero exit (1)', false],
    ['failed', `task: non-zero exit (137): dockerexec: unhealthy container: ${vxlan}`, false],
    ['failed', 'starting container failed: adding interface veth1 to bridge docker_gwbridge failed', true],
    ['failed', 'starting container failed: error mounting "/srv/data": read-only file system', false],
    ['failed', 'starting container failed: Bind for 0.0.0.0:80 failed: port is already allocated', false],
    ['failed', 'starting container failed: exec: "run": executable file not found in $PATH', false],
  ])('a task that is %s with "%s" may be the fault of its node: %s', (state, error, expected) => {
    expect(isRejection(buildTask(state, 0, { error }))).toBe(expected);
  });

  const runc =
    'OCI runtime create failed: runc create failed: unable to start container process: error during container init';

  it.each([
    readOnlyVolumes,
    `create data: error while creating volume root path '${volume}': mkdir ${volume}: input/output error`,
    `create data: error while creating volume root path '${volume}': mkdir ${volume}: operation not permitted`,
    `create data: error while persisting volume options: open ${volume}/opts.json: disk quota exceeded`,
    `failed to populate volume: lstat ${volume}/_data: structure needs cleaning`,
    'create data: error setting volume metadata: database not open',
    `${runc}: error mounting "cgroup" to rootfs at "/sys/fs/cgroup": invalid argument: unknown`,
    `${runc}: error mounting "/var/lib/docker/containers/${'ab'.repeat(32)}/resolv.conf" to rootfs at "/etc/resolv.conf": no such file or directory: unknown`,
    'failed to create task for container: failed to start shim: no runtime plugin registered',
  ])('may be the fault of their node with "%s"', (error) => {
    expect(isRejection(buildTask('rejected', 0, { error }))).toBe(true);
  });

  it.each([
    'create data: invalid option: "typ"',
    'create data: missing required option: "device"',
    'create data: quota size requested but no quota support',
    'create a: volume name is too short, names should be at least two alphanumeric characters',
    'create my/data: "my/data" includes invalid characters for a local volume name, only "[a-zA-Z0-9][a-zA-Z0-9_.-]" are allowed',
    `error while mounting volume '${volume}/_data': failed to mount local volume: mount :/export:${volume}/_data, data: addr=192.0.2.1,vers=9: invalid argument`,
    `error while mounting volume '${volume}/_data': error resolving passed in network volume address: lookup nas: no such host`,
    'create data: VolumeDriver.Create: volume is attached to another instance',
    'get data: error while checking if volume "data" exists in driver "ebs": Post "http://plugin/VolumeDriver.Get": EOF',
    'create data: error looking up volume plugin ebs: plugin ebs found but disabled',
    'error looking up logging plugin loki: plugin "loki" not found',
    `cannot access path ${volume}/_data/logs: lstat ${volume}/_data/logs: no such file or directory`,
    'Duplicate mount point: /data',
    'invalid mount config for type "bind": stat /mnt/nas: stale NFS file handle',
    "error while creating mount source path '/srv/data': mkdir /srv/data: read-only file system",
    `${runc}: error mounting "/srv/app.conf" to rootfs at "/etc/app/app.conf": read-only file system: unknown`,
    'could not select device driver "" with capabilities: [[gpu]]',
    'image operating system "windows" cannot be used on this platform',
  ])('are the service’s own matter with "%s"', (error) => {
    expect(isRejection(buildTask('rejected', 0, { error }))).toBe(false);
  });

  it.each([
    readOnlyVolumes,
    `create data: error while creating volume path '${volume}/_data': mkdir ${volume}: read-only file system`,
  ])('name the folder of volumes for "%s"', (error) => {
    const { summary, next } = findNodeError(error)?.explain('w1') ?? expect.fail();
    expect(summary).toBe(
      'Docker’s folder /var/lib/docker/volumes on w1 is read-only, so it cannot create volumes',
    );
    expect(next.command).toContain('-T /var/lib/docker/volumes)');
  });

  it.each<[string, string, others: [state: string, seconds: number, nodeId: string][], string[]]>([
    [
      'two other nodes start it',
      unknown,
      [
        ['running', 100, 'n1'],
        ['running', 100, 'n2'],
      ],
      ['s'],
    ],
    [
      'only one other node starts it',
      unknown,
      [
        ['running', 100, 'n1'],
        ['running', 101, 'n1'],
      ],
      [],
    ],
    [
      'the others started it long before',
      unknown,
      [
        ['running', 0, 'n1'],
        ['running', 0, 'n2'],
      ],
      [],
    ],
    [
      'a further node rejects it',
      unknown,
      [
        ['running', 100, 'n1'],
        ['running', 100, 'n2'],
        ['rejected', 100, 'n3'],
      ],
      [],
    ],
    [
      'all nodes reject it',
      unknown,
      [
        ['rejected', 100, 'n1'],
        ['rejected', 100, 'n2'],
      ],
      [],
    ],
    [
      'the others may have had its image',
      noImage,
      [
        ['running', 100, 'n1'],
        ['running', 100, 'n2'],
      ],
      [],
    ],
  ])('of one service, if %s', (_, error, others, expected) => {
    const rejections = reject(error, ['s'], { startsElsewhere: false });
    const tasks = others.map(([state, seconds, nodeId]) =>
      buildTask(state, seconds, { nodeId, error: state === 'rejected' ? error : null }),
    );
    noteStartsElsewhere(rejections.get('s') ?? expect.fail(), 'n0', buildService({}), tasks);
    expect(confirm(rejections)).toEqual(expected);
  });

  it.each([
    [unknown, 'node.hostname!=w1', false],
    [unknown, 'node.hostname!=w2', true],
    [readOnlyVolumes, 'node.hostname!=w1', true],
  ])('with "%s" on w1 outlast the constraint %s: %s', (error, constraint, expected) => {
    const rejections = reject(error, ['s']);
    removeAvoided(rejections, { ...buildService({}), constraints: [constraint] }, {
      hostname: 'w1',
    } as NodeObservation);
    expect(rejections.has('s')).toBe(expected);
  });

  it('with an unknown error need two services that start elsewhere', () => {
    expect(confirm(reject(unknown, ['a', 'b']))).toEqual(['a', 'b']);
    expect(confirm(reject(unknown, ['a']))).toEqual([]);
    expect(confirm(reject(unknown, ['a', 'b'], { startsElsewhere: false }))).toEqual([]);
  });

  it('of one service with a read-only folder of its own are no fault of the engine', () => {
    expect(
      confirm(reject('starting container failed: mkdir /srv/data: read-only file system', ['a'])),
    ).toEqual([]);
  });

  it('of an update do not count because of the old tasks on other nodes', () => {
    expect(confirm(reject(unknown, ['a', 'b'], { service: { update: ['paused', 50] } }))).toEqual([]);
  });

  it.each([vxlan, readOnly, readOnlyVolumes])(
    'need only one service with "%s", but must repeat and last',
    (error) => {
      expect(confirm(reject(error, ['a'], { startsElsewhere: false }))).toEqual(['a']);
      expect(confirm(reject(error, ['a', 'b'], { count: 1 }))).toEqual([]);
      expect(confirm(reject(error, ['a', 'b']), null, 5_000)).toEqual([]);
    },
  );

  it('without their image count only if the node cannot reach that registry', () => {
    expect(confirm(reject(noImage, ['a', 'b']))).toEqual([]);
    expect(confirm(reject(noImage, ['a']), { ...unreachable, image: 'other.test/app:1' })).toEqual([]);
    expect(confirm(reject(noImage, ['a']), unreachable)).toEqual(['a']);
  });

  it('are forgotten after an hour, unless they are confirmed', () => {
    const confirmed = reject(unknown, ['a', 'b']);
    confirm(confirmed);
    expect(confirm(confirmed, null, 4_000_000)).toEqual(['a', 'b']);
    expect(confirm(reject(unknown, ['a', 'b']), null, 4_000_000)).toEqual([]);
  });

  it.each<[string, string, Task, string[]]>([
    ['a later task of one service', vxlan, buildTask('running', 200, { serviceId: 'a' }), []],
    ['a task that crashes', vxlan, buildTask('failed', 200, { serviceId: 'a' }), []],
    ['an earlier task', vxlan, buildTask('running', 50, { serviceId: 'a' }), ['a', 'b']],
    ['a task that is being prepared', vxlan, buildTask('preparing', 200, { serviceId: 'a' }), ['a', 'b']],
    ['a task that may use another network', vxlan, buildTask('running', 200), ['a', 'b']],
    ['any task, if the folder was read-only', readOnly, buildTask('running', 200), []],
    ['a task that may need no volume', readOnlyVolumes, buildTask('running', 200), ['a', 'b']],
    ['a task with the image', noImage, buildTask('running', 200), []],
    ['an older image', noImage, buildTask('running', 200, { serviceId: 'a', image: 'app:0' }), ['a', 'b']],
  ])('after the start of %s', (_, error, task, expected) => {
    const rejections = reject(error, ['a', 'b']);
    removeDisproved(rejections, task);
    expect(confirm(rejections, unreachable)).toEqual(expected);
  });

  it.each([
    ['Get "https://r.test/v2/": dial tcp 10.0.0.1:443: connect: connection refused', 'UNREACHABLE'],
    ['Get "https://r.test/v2/": dial tcp 10.0.0.1:443: connect: permission denied', 'UNREACHABLE'],
    ['Get "https://r.test/v2/": x509: certificate signed by unknown authority', 'UNREACHABLE'],
    ['Head "https://r.test/v2/app/manifests/1": no basic auth credentials', 'DENIED'],
    ['manifest for r.test/timeout:1 not found: manifest unknown', 'OTHER'],
  ])('the registry error "%s" is %s', (message, expected) => {
    expect(classifyRegistryError(message)).toBe(expected);
  });
});

const [mib, gib] = [2 ** 20, 2 ** 30];

it.each<[string, total: number, free: number, freeInodes: number, starts: boolean, stays: boolean]>([
  ['90 % of a small disk', 200 * mib, 20 * mib, 1e5, false, false],
  ['96 % of a large disk', 500 * gib, 20 * gib, 1e5, false, false],
  ['99.8 % of a large disk', 500 * gib, gib, 1e5, false, false],
  ['a little free space', 500 * gib, 400 * mib, 1e5, false, true],
  ['almost no free space', 500 * gib, 100 * mib, 1e5, true, true],
  ['a full small disk', 200 * mib, mib, 1e5, true, true],
  ['few free inodes', 500 * gib, 400 * gib, 3_000, false, true],
  ['almost no free inodes', 500 * gib, 400 * gib, 10, true, true],
])('a disk with %s', (_, total, free, freeInodes, starts, stays) => {
  const bytes = { diskTotalBytes: total, diskUsedBytes: total - free };
  const amounts = { ...bytes, inodesTotal: 1e6, inodesUsed: 1e6 - freeInodes };
  expect([isDiskFull(amounts, false), isDiskFull(amounts, true)]).toEqual([starts, stays]);
});

it('takes a timeout of the engine for an unreachable registry, whatever its message', () => {
  const timeout = new Failure('ENGINE_TIMEOUT', 'no answer in time');
  expect(explainRegistryError('ghcr.io', timeout, false).message).toContain('cannot reach ghcr.io');
});
