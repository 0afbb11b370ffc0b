// Explains the error messages of failed tasks, as recorded from engines 20.10 and 28.5.
import { expect, it } from 'vitest';
import { getFolderUse } from '../../../../../server/swarm/services/folder-use.ts';
import { explainFullSubnet } from '../../../../../server/swarm/services/full-subnet.ts';
import { getTaskCause } from '../../../../../server/swarm/tasks/task-cause.ts';
import type { Task } from '../../../../../server/swarm/tasks/tasks.ts';

const oci28 =
  'starting container failed: failed to create task for container: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: error during container init: ';
const oci20 =
  'starting container failed: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: ';
const endpoints = { networks: [], ports: [] };
const about = {
  cluster: 'c',
  node: 'w-1',
  service: 'web',
  memoryLimitBytes: null,
  endpoints,
  now: new Date(60_000),
};
const ended = (error: string | null, state = 'FAILED') =>
  ({ state, error, desiredState: 'SHUTDOWN', stateAt: new Date(0).toISOString() }) as Task;

it.each([
  ['No such image: nosuch:1', 'its image nosuch:1 could not be pulled on w-1', 'docker pull nosuch:1'],
  ['No command specified', 'its image has no command', 'skep service update --args COMMAND web'],
  [
    'invalid mount config for type "bind": bind source path does not exist: /nope/x',
    'the folder /nope/x, which it mounts, is missing on w-1',
    'Check on w-1 whether a disk or share is not mounted: findmnt',
  ],
  [
    'node is missing network attachments, ip addresses may be exhausted',
    'its node had not joined one of its networks yet',
    'skep service update --force web',
  ],
  [
    'network sandbox join failed: subnet sandbox join failed for "10.0.3.0/24": error creating vxlan interface: file exists',
    'a leftover VXLAN interface on w-1 blocks an overlay network',
    "ip -o link show | grep -Eo 'vx-[0-9a-f]{6}-[0-9a-z]+' | xargs -r -n 1 ip link delete",
  ],
  [
    `mkdir /var/lib/docker/containers/${'ab'.repeat(32)}: read-only file system`,
    'Docker’s folder /var/lib/docker/containers on w-1 is read-only',
    'mount -o remount,rw "$(findmnt -fno TARGET -T /var/lib/docker/containers)"',
  ],
  ['mkdir /var/lib/docker/x: no space left on device', 'the disk of w-1 is full', 'skep host prune w-1'],
  [
    'Range of CPUs is from 0.01 to 2.00, as there are only 2 CPUs available',
    'its CPU limit is above the 2 CPUs of w-1',
    '--limit-cpu 2 web',
  ],
  [
    `${oci28}exec: "nosuchcmd": executable file not found in $PATH`,
    'its image has no program nosuchcmd',
    '--args',
  ],
  [
    `${oci20}exec: "/no/such": stat /no/such: no such file or directory: unknown`,
    'its image has no program /no/such',
    '--args',
  ],
  [`${oci28}exec: "/x": is a directory: permission denied`, '/x in its image must not be executed', '--args'],
  [
    'starting container failed: unable to find user nosuch: no matching entries in passwd file',
    'its image has no user nosuch',
    '--user',
  ],
  [
    'starting container failed: driver failed programming external connectivity on endpoint x: failed to bind host port for 0.0.0.0:8081:172.17.0.4:80/tcp: address already in use',
    'port 8081 of w-1 is in use by a program outside the swarm',
    "ss -ltnp 'sport = :8081'",
  ],
  [
    'starting container failed: driver failed programming external connectivity: Error starting userland proxy: listen tcp4 0.0.0.0:8081: bind: address already in use',
    'port 8081 of w-1 is in use by a program outside the swarm',
    'ss -ltnp',
  ],
  [
    'starting container failed: failed to initialize logging driver: dial tcp 127.0.0.1:5140: connect: connection refused',
    'its log driver does not start: dial tcp 127.0.0.1:5140: connect: connection refused',
    'log server',
  ],
  [
    'task: non-zero exit (137): dockerexec: unhealthy container',
    'its health check failed',
    'skep service logs',
  ],
  [
    'task: non-zero exit (143)',
    'something other than Swarm stopped its program (SIGTERM) with exit code 143',
    'skep service logs',
  ],
  ['task: non-zero exit (139)', 'its program crashed (SIGSEGV) with exit code 139', 'skep service logs'],
  [
    'task: non-zero exit (255)',
    'its node w-1 or the engine there stopped while it ran, or its program ended with exit code 255',
    'skep service update --force web',
  ],
  ['task: non-zero exit (3)', 'its program ended with exit code 3', 'skep service logs --tail 50 web'],
  ['starting container failed: something new', 'something new', 'skep service ps web'],
])('%s', (error, text, next) => {
  const cause = getTaskCause(ended(error), about);
  expect(cause?.text).toBe(text);
  expect(`${cause?.next.text}: ${cause?.next.command}`).toContain(next);
});

it.each([
  [{}, null, 'only if it is new', 'findmnt'],
  [{}, 'c1', 'has used this folder before. Do not create it', 'findmnt'],
  [{ 'skep.shared-volumes': 'true' }, null, 'marked as shared. Do not create it', 'findmnt'],
  [{ 'skep.disposable-volumes': '/other' }, null, 'only if it is new', 'findmnt'],
  [{ 'skep.disposable-volumes': '/data' }, 'c1', 'is disposable', "mkdir -p '/a; reboot'"],
])(
  'advises on a missing folder with the labels %j and the container %s',
  (labels, containerId, text, command) => {
    const spec = { ContainerSpec: { Mounts: [{ Type: 'bind', Source: '/a; reboot', Target: '/data' }] } };
    const rejected = ended(
      'invalid mount config for type "bind": bind source path does not exist: /a; reboot',
    );
    const tasks = [{ ...rejected, spec, containerId }];
    const cause = getTaskCause(rejected, {
      ...about,
      getFolderUse: (path) => getFolderUse(path, labels, tasks),
    });
    expect(cause).toMatchObject({
      text: 'the folder /a; reboot, which it mounts, is missing on w-1',
      next: { text: expect.stringContaining(text), command },
    });
  },
);

it('reports where an assigned task waits, and nothing for one that runs or exited successfully', () => {
  expect(getTaskCause(ended(null, 'PREPARING'), about)?.text).toContain('being prepared on w-1');
  expect(getTaskCause(ended(null, 'STARTING'), about)?.text).toContain('waits for its container to start');
  const waiting = (more: object) =>
    getTaskCause(ended(null, 'NEW'), { ...about, endpoints: { ...endpoints, ...more } })?.text;
  expect(waiting({ networks: [{}], ports: [{}] })).toContain('an IP address');
  expect(waiting({ ports: [{}] })).toBe('waits for a free published port');
  expect(waiting({})).toBe('waits for the managers');
  const justCreated = { ...about, endpoints: { networks: [{}], ports: [] }, now: new Date(500) };
  expect(getTaskCause(ended(null, 'NEW'), justCreated)?.text).toBe('waits for the managers');
  expect(getTaskCause(ended(null, 'RUNNING'), about)).toBeNull();
  expect(getTaskCause(ended(null, 'SHUTDOWN'), about)).toBeNull();
  const limited = { ...about, memoryLimitBytes: 50_000_000 };
  const killed = { ...ended('task: non-zero exit (137)'), endedByOomKill: true };
  expect(getTaskCause(killed, about)).toMatchObject({
    text: 'killed for lack of memory: w-1 had none left',
    next: { command: 'skep node ps w-1' },
  });
  expect(getTaskCause(killed, limited)).toEqual({
    summary: 'killed for lack of memory',
    text: 'killed for lack of memory: it exceeded its memory limit of 47.68 MiB',
    next: {
      text: 'Raise its memory limit',
      command: 'skep service update --limit-memory 96m web',
      calls: [expect.objectContaining({ mutation: 'updateService', target: 'web', fields: ['resources'] })],
      mutation: {
        name: 'updateService',
        input: { cluster: 'c', service: 'web', resources: { memoryLimitBytes: 96 * 2 ** 20 } },
      },
    },
  });
});

it('names an attachable network that standalone containers may have filled', () => {
  const explain = (attachable: boolean, task = ended(null, 'NEW'), earlier: Task[] = []) => {
    const network = { name: 'small', attachable, subnets: [{ subnet: '10.9.0.0/29', ipRange: null }] };
    const usage = {
      network,
      capacity: 5,
      needed: 2,
      services: [{ service: { id: 'web' }, tasks: [task, ...earlier] }],
    };
    return getTaskCause(task, {
      ...about,
      endpoints: { networks: ['small'], ports: [] },
      explainFullSubnet: () => explainFullSubnet([usage as never], {} as never, 'web', true),
    });
  };
  expect(explain(true)).toMatchObject({
    text: 'the network small may be full: 10.9.0.0/29 has room for 5, and standalone containers take addresses too',
    next: { command: 'docker ps --filter network=small' },
  });
  expect(explain(false)?.text).toContain('one of its networks may be full');
  const rejected = ended('node is missing network attachments, ip addresses may be exhausted', 'REJECTED');
  expect(explain(true, rejected)?.text).toBe('its node had not joined one of its networks yet');
  expect(explain(true, rejected, [rejected])?.text).toContain('the network small may be full');
});
