// Which rejected tasks and which disks are a fault of their node.
import { describe, expect, it } from 'vitest';
import {
  addRejection,
  confirmRejections,
  isRejection,
  type NodeRejections,
  noteStartsElsewhere,
  removeDisproved,
} from '../../../../../server/features/monitoring/node-faults/rejections.ts';
import { isDiskFull } from '../../../../../server/features/monitoring/node-faults/track-disks.ts';
import { Failure } from '../../../../../server/platform/failure.ts';
import type { RegistryFault } from '../../../../../server/swarm/clusters/health/node-faults.ts';
import {
  classifyRegistryError,
  explainRegistryError,
} from '../../../../../server/swarm/registries/read-image.ts';
import type { Task } from '../../../../../server/swarm/tasks/tasks.ts';
import { at } from '../../../../support/at.ts';
import { buildService, parseHistory, type ServiceOptions } from '../../../../support/task-history.ts';

const vxlan =
  'network sandbox join failed: subnet sandbox join failed for "10.0.3.0/24": error creating vxlan interface: file exists';
const readOnly = `mkdir /var/lib/docker/containers/${'ab'.repeat(32)}: read-only file system`;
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

  it.each([vxlan, readOnly])('need only one service with "%s", but must repeat and last', (error) => {
    expect(confirm(reject(error, ['a'], { startsElsewhere: false }))).toEqual(['a']);
    expect(confirm(reject(error, ['a', 'b'], { count: 1 }))).toEqual([]);
    expect(confirm(reject(error, ['a', 'b']), null, 5_000)).toEqual([]);
  });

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
