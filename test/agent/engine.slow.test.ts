// Tests the engine client against an engine that hangs, disconnects, sends invalid responses, or has another
// API version.
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { createEngine, type Engine } from '../../agent/engine/engine.ts';
import { toEngineFailure } from '../../agent/engine/engine-failures.ts';
import { type FakeEngine, inactiveInfo, startFakeEngine } from './fake-engine.ts';
import { until } from './until.ts';

const deadlines = { readMs: 60_000, clusterReadMs: 60_000, writeMs: 60_000, joinMs: 60_000 };
/** Only for calls that get no answer: on a busy machine, any other call could miss them too. */
const shortDeadlines = { readMs: 200, clusterReadMs: 200, writeMs: 200, joinMs: 200 };
let folder: string;
let double: FakeEngine;
let engine: Engine;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-engine-'));
  double = await startFakeEngine(join(folder, 'engine.sock'));
  engine = createEngine({ socketPath: double.socketPath, deadlines });
});

afterEach(async () => {
  await double.close();
  rmSync(folder, { recursive: true });
});

describe('an unresponsive engine', () => {
  test('a hanging read fails, and a hanging write has an unknown outcome', async () => {
    double.responses['GET /info'] = () => {};
    double.responses['POST /swarm/leave'] = () => {};
    // Long enough that a busy machine has sent the write before it.
    engine = createEngine({
      socketPath: double.socketPath,
      deadlines: { ...shortDeadlines, writeMs: 3_000 },
    });
    await expect(engine.info()).rejects.toMatchObject({ outcome: 'FAILED', code: 'ENGINE_TIMEOUT' });
    await expect(engine.leaveSwarm(false)).rejects.toMatchObject({
      outcome: 'UNKNOWN',
      code: 'ENGINE_TIMEOUT',
    });
  });

  test('a manager that waits for a leader before it returns its info is not considered dead', async () => {
    const readMs = 3_000;
    const patient = createEngine({ socketPath: double.socketPath, deadlines: { ...deadlines, readMs } });
    double.responses['GET /info'] = (_, response) =>
      void setTimeout(() => response.end(JSON.stringify(inactiveInfo)), readMs + 500);
    await expect(patient.info()).resolves.toMatchObject({ ID: inactiveInfo.ID });
    // One that does not even answer a ping is.
    double.responses['GET /info'] = () => {};
    double.responses['GET /_ping'] = () => {};
    await expect(patient.info()).rejects.toMatchObject({ outcome: 'FAILED', code: 'ENGINE_TIMEOUT' });
  });

  test('a response that hangs in the middle of its body is aborted at the deadline', async () => {
    double.responses['GET /info'] = (_, response) => response.write('{"ID":');
    engine = createEngine({ socketPath: double.socketPath, deadlines: shortDeadlines });
    await expect(engine.info()).rejects.toMatchObject({ outcome: 'FAILED', code: 'ENGINE_TIMEOUT' });
  });

  test('an engine that dies in the middle of a body is detected immediately', async () => {
    const slow = createEngine({
      socketPath: double.socketPath,
      deadlines: { ...deadlines, readMs: 600_000, writeMs: 600_000 },
    });
    const die: FakeEngine['responses'][string] = (_, response) => {
      response.write('{"ID":', () => response.destroy());
    };
    double.responses['GET /info'] = die;
    double.responses['POST /swarm/init'] = die;
    await expect(slow.info()).rejects.toMatchObject({ outcome: 'FAILED', code: 'ENGINE_UNREACHABLE' });
    await expect(slow.initSwarm({})).rejects.toMatchObject({ outcome: 'UNKNOWN', code: 'ENGINE_TIMEOUT' });
  });

  test('a write may have happened if the engine dies before it responds', async () => {
    double.responses['POST /swarm/leave'] = (_, response) => response.destroy();
    await expect(engine.leaveSwarm(false)).rejects.toMatchObject({
      outcome: 'UNKNOWN',
      code: 'ENGINE_TIMEOUT',
    });
  });

  test('a write fails if there is no socket, because nothing was sent', async () => {
    const nowhere = createEngine({ socketPath: join(folder, 'nothing.sock'), deadlines });
    await expect(nowhere.leaveSwarm(true)).rejects.toMatchObject({
      outcome: 'FAILED',
      code: 'ENGINE_UNREACHABLE',
    });
  });
});

describe('an engine with invalid responses', () => {
  test.each(['not json', '', '{"ID":1}', '[]'])('«%s» is a bad response', async (text) => {
    double.responses['GET /info'] = (_, response) => response.end(text);
    double.responses['POST /swarm/init'] = (_, response) => response.end(text);
    await expect(engine.info()).rejects.toMatchObject({ outcome: 'FAILED', code: 'ENGINE_BAD_ANSWER' });
    await expect(engine.initSwarm({})).rejects.toMatchObject({
      outcome: 'UNKNOWN',
      code: 'ENGINE_BAD_ANSWER',
    });
  });

  test('a plain-text error keeps its message', async () => {
    double.responses['GET /info'] = (_, response) => {
      response.statusCode = 500;
      response.end('broken\n');
    };
    await expect(engine.info()).rejects.toMatchObject({ code: 'ENGINE_ERROR', message: 'broken' });
  });
});

describe('the API version', () => {
  test.each([
    ['1.41', '1.41'],
    ['1.9', '1.9'],
    ['1.99', '1.51'],
  ])('an engine with version %s is called with %s', async (offered, used) => {
    double.state.apiVersion = offered;
    await engine.info();
    expect(double.requestsTo('GET /info')[0]?.version).toBe(used);
  });

  test('retries once with the older version after an engine is downgraded', async () => {
    await engine.info();
    double.state.apiVersion = '1.41';
    double.responses['POST /swarm/leave'] = ({ version }, response) => {
      if (version !== '1.41') {
        response.statusCode = 400;
        response.write(
          JSON.stringify({
            message: `client version ${version} is too new. Maximum supported API version is 1.41`,
          }),
        );
      }
      response.end();
    };
    await engine.leaveSwarm(true);
    expect(double.requestsTo('POST /swarm/leave').map(({ version }) => version)).toEqual(['1.51', '1.41']);
  });

  test('ignores DOCKER_HOST', async () => {
    process.env.DOCKER_HOST = 'tcp://192.0.2.1:2375';
    try {
      const own = createEngine({ socketPath: double.socketPath, deadlines });
      await expect(own.info()).resolves.toMatchObject({ ID: inactiveInfo.ID });
    } finally {
      delete process.env.DOCKER_HOST;
    }
  });
});

test('sends parameters and bodies unchanged', async () => {
  double.responses['POST /nodes/n1/update'] = {};
  double.responses['POST /swarm/leave'] = {};
  double.responses['DELETE /nodes/n1'] = {};
  const labels = Object.fromEntries([
    ['__proto__', 'x'],
    ['ключ', '🐝'],
  ]);
  await engine.updateNode('n1', 7, { Labels: labels });
  await engine.leaveSwarm(false);
  await engine.leaveSwarm(true);
  await engine.removeNode('n1', true);
  const [update, gentle, forced, removal] = double.requests.filter(({ method }) => method !== 'GET');
  expect(update?.query.get('version')).toBe('7');
  expect(update?.body).toEqual({ Labels: labels });
  expect(gentle?.query.toString()).toBe('');
  expect(gentle?.body).toBeUndefined();
  expect(forced?.query.toString()).toBe('force=1');
  expect(removal?.query.toString()).toBe('force=1');
});

describe('request bodies', () => {
  // dockerode and docker-modem treat these keys as their own options.
  const body = {
    Data: 'sensitive',
    authconfig: { password: 'sensitive' },
    abortSignal: 'sensitive',
    _query: { leak: 'sensitive' },
    _body: 'sensitive',
    version: 'sensitive',
    Labels: {},
  };
  const login = { username: 'sensitive', password: 'sensitive', serveraddress: 'sensitive' };
  const auth = 'sensitive-auth';

  type Case = { url: string; send: () => Promise<unknown>; expected?: object; registryAuth?: string };
  const cases: Partial<Record<keyof Engine, Case[]>> = {
    initSwarm: [{ url: '/swarm/init', send: () => engine.initSwarm(body) }],
    recoverSwarm: [
      {
        url: '/swarm/init',
        send: () => engine.recoverSwarm(body),
        expected: { ...body, ForceNewCluster: true },
      },
    ],
    joinSwarm: [{ url: '/swarm/join', send: () => engine.joinSwarm(body) }],
    unlockSwarm: [
      {
        url: '/swarm/unlock',
        send: () => engine.unlockSwarm('sensitive'),
        expected: { UnlockKey: 'sensitive' },
      },
    ],
    updateSwarm: [
      {
        url: '/swarm/update?version=7&rotateWorkerToken=true',
        send: () => engine.updateSwarm(7, body, { rotateWorkerToken: 'true' }),
      },
    ],
    updateNode: [{ url: '/nodes/a%2Fb/update?version=7', send: () => engine.updateNode('a/b', 7, body) }],
    createService: [
      { url: '/services/create', send: () => engine.createService(body, auth), registryAuth: auth },
    ],
    updateService: [
      { url: '/services/s/update?version=7', send: () => engine.updateService('s', 7, body) },
      {
        url: '/services/s/update?version=7&rollback=previous',
        send: () => engine.updateService('s', 7, body, { rollback: 'previous' }, auth),
        registryAuth: auth,
      },
    ],
    createNetwork: [{ url: '/networks/create', send: () => engine.createNetwork(body) }],
    createSecretOrConfig: (['secrets', 'configs'] as const).map((kind) => ({
      url: `/${kind}/create`,
      send: () => engine.createSecretOrConfig(kind, body),
    })),
    updateSecretOrConfig: (['secrets', 'configs'] as const).map((kind) => ({
      url: `/${kind}/k/update?version=0`,
      send: () => engine.updateSecretOrConfig(kind, 'k', 0, body),
    })),
    logIn: [{ url: '/auth', send: () => engine.logIn(login), expected: login }],
    createExec: [{ url: '/containers/c/exec', send: () => engine.createExec('c', body) }],
    createVolume: [{ url: '/volumes/create', send: () => engine.createVolume(body) }],
    createContainer: [{ url: '/containers/create?name=c', send: () => engine.createContainer('c', body) }],
    attach: [
      { url: '/exec/e/start', send: () => engine.attach('e', true), expected: { Detach: false, Tty: true } },
    ],
  };

  test.each(Object.values(cases).flat())(
    '$url gets its body unchanged, and none of it in the URL',
    async (each) => {
      const before = structuredClone(body);
      // The double responds with 404; only the request matters here.
      await expect(each.send()).rejects.toMatchObject({ outcome: 'FAILED' });
      const request = double.requests.at(-1);
      expect(request?.url.replace(/^\/v1\.51|\?$/g, '')).toBe(each.url);
      expect(request?.body).toEqual(each.expected ?? before);
      expect(request?.headers['x-registry-auth']).toBe(each.registryAuth);
      expect(body).toEqual(before);
    },
  );

  test('no other engine call has a body', async () => {
    const sendArchives = ['importEmptyImage', 'writeArchive'];
    const others = Object.entries(engine).filter(
      ([name]) => !(name in cases) && !sendArchives.includes(name),
    );
    for (const [name, method] of others) {
      const { signal } = new AbortController();
      const args = {
        swarmEvents: [signal],
        pastEvents: [new Date(), signal],
        logs: ['c', {}, signal],
        volumeUsage: [signal],
        readArchive: ['c', '/v', signal],
        stopContainer: ['c', 10],
      }[name] ?? ['x', 'y'];
      const count = double.requests.length;
      await Reflect.apply(method, engine, args).catch(() => undefined);
      expect(double.requests.length, name).toBeGreaterThan(count);
      expect(double.requests.at(-1)?.body, name).toBeUndefined();
    }
  });

  test('a manifest request has the registry credentials only in its header', async () => {
    await expect(engine.distribution('team/app:1', auth)).rejects.toMatchObject({ code: 'ENGINE_ERROR' });
    expect(double.requests.at(-1)).toMatchObject({
      url: '/v1.51/distribution/team/app%3A1/json',
      headers: { 'x-registry-auth': auth },
    });
  });
});

describe('what dockerode does not handle', () => {
  test('calls whose method ignores abortSignal still time out', async () => {
    double.responses['GET /networks/n'] = () => {};
    double.responses['GET /distribution/app/json'] = () => {};
    engine = createEngine({ socketPath: double.socketPath, deadlines: shortDeadlines });
    await Promise.all(
      [engine.network('n'), engine.distribution('app', null)].map((call) =>
        expect(call).rejects.toMatchObject({ outcome: 'FAILED', code: 'ENGINE_TIMEOUT' }),
      ),
    );
    await until(() => double.connections() === 0, 'no connections');
  });

  test('a response larger than 64 MiB is rejected', async () => {
    double.responses['GET /nodes'] = (_, response) => response.end(Buffer.alloc(64 * 1024 * 1024 + 1, ' '));
    await expect(engine.nodes()).rejects.toThrow('larger than 67108864 bytes');
  });

  test('every 2xx status is a success, and null is an empty list', async () => {
    double.responses['DELETE /nodes/n'] = { status: 204 };
    double.responses['GET /images/json'] = { body: null };
    await expect(engine.removeNode('n', false)).resolves.toBeUndefined();
    await expect(engine.images()).resolves.toEqual([]);
  });

  test('a stream that is refused fails with the message of the engine', async () => {
    double.responses['GET /containers/c/logs'] = { status: 404, body: { message: 'No such container: c' } };
    await expect(engine.logs('c', {}, new AbortController().signal)).rejects.toMatchObject({
      code: 'NOT_FOUND',
      message: 'No such container: c',
    });
  });

  test('a redirect is not followed', async () => {
    let redirected = 0;
    const target = createServer((_, response) => response.end(String(++redirected)));
    await new Promise<void>((resolve) => target.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void target.close());
    const location = `http://127.0.0.1:${(target.address() as AddressInfo).port}/`;
    double.responses['GET /networks/n'] = (_, response) => response.writeHead(301, { location }).end();
    await expect(engine.network('n')).rejects.toMatchObject({ code: 'ENGINE_ERROR' });
    // A redirected request would have been sent before this one.
    expect(await (await fetch(location)).text()).toBe('1');
  });
});

test('no call leaves its socket behind', async () => {
  double.responses['GET /info'] = () => {};
  engine = createEngine({ socketPath: double.socketPath, deadlines: shortDeadlines });
  await Promise.allSettled(Array.from({ length: 20 }, () => engine.info()));
  await until(() => double.connections() === 0, 'no connections');
});

test('a write closes its connection itself, because the engine could close it while a large body is being ended', async () => {
  const sockets: any[] = [];
  double.responses['POST /configs/create'] = (_, response) => {
    sockets.push(response.socket);
    response.end('{"ID":"c"}');
  };
  const create = () => engine.createSecretOrConfig('configs', { Name: 'c', Data: 'A'.repeat(400_000) });
  expect([await create(), await create()]).toEqual([{ ID: 'c' }, { ID: 'c' }]);
  for (const { headers } of double.requestsTo('POST /configs/create'))
    expect(headers.connection).toBe('keep-alive');
  expect(new Set(sockets).size).toBe(2);
  await until(() => sockets.every(({ destroyed }) => destroyed), 'both are closed');
});

const m4 =
  "rpc error: code = Unknown desc = The swarm does not have a leader. It's possible that too few managers are online.";

// The texts are those that engines 20.10 to 28.5 gave.
test.each([
  [
    'read',
    503,
    'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.',
    'FAILED',
    'NOT_IN_SWARM',
  ],
  [
    'read',
    503,
    "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run this command on a manager node or promote the current node to a manager.",
    'FAILED',
    'NOT_MANAGER',
  ],
  [
    'join',
    503,
    'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.',
    'FAILED',
    'ALREADY_IN_SWARM',
  ],
  ['write', 503, 'This node is not part of a swarm', 'FAILED', 'NOT_IN_SWARM'],
  ['read', 500, m4, 'FAILED', 'NO_LEADER'],
  ['write', 500, m4, 'FAILED', 'NO_LEADER'],
  ['read', 500, 'rpc error: code = DeadlineExceeded desc = context deadline exceeded', 'FAILED', 'NO_LEADER'],
  // Of a mixed swarm (28.5, 26.1, 20.10) whose quorum was lost a moment ago.
  ['read', 500, 'rpc error: code = Unknown desc = context deadline exceeded', 'FAILED', 'NO_LEADER'],
  // Of 28.5 asking a leader that has just been killed.
  [
    'read',
    500,
    'rpc error: code = DeadlineExceeded desc = stream terminated by RST_STREAM with error code: CANCEL',
    'FAILED',
    'NO_LEADER',
  ],
  // The same break, under the codes that gRPC gives it when no time limit ended it (grpc-go internal/transport/http2_client.go).
  ...[
    'stream terminated by RST_STREAM with error code: INTERNAL_ERROR',
    'unexpected EOF',
    'server closed the stream without sending trailers',
  ].map(
    (text) =>
      ['write', 500, `rpc error: code = Internal desc = ${text}`, 'UNKNOWN', 'ENGINE_TIMEOUT'] as const,
  ),
  [
    'write',
    500,
    'rpc error: code = DeadlineExceeded desc = context deadline exceeded',
    'UNKNOWN',
    'ENGINE_TIMEOUT',
  ],
  ['write', 503, 'rpc error: code = Unavailable desc = transport is closing', 'UNKNOWN', 'ENGINE_TIMEOUT'],
  [
    'write',
    503,
    'rpc error: code = Unavailable desc = connection error: desc = "transport: Error while dialing dial tcp 10.0.0.1:2377: connect: connection refused"',
    'FAILED',
    'NO_LEADER',
  ],
  [
    'join',
    503,
    'rpc error: code = Unavailable desc = connection error: desc = "transport: Error while dialing: dial tcp 10.0.0.1:2377: connect: connection refused"',
    'FAILED',
    'MANAGER_UNREACHABLE',
  ],
  [
    'join',
    500,
    'could not find local IP address: dial udp: lookup nosuch.invalid',
    'FAILED',
    'MANAGER_UNREACHABLE',
  ],
  [
    'join',
    503,
    'Timeout was reached before node joined. The attempt to join the swarm will continue in the background.',
    'UNKNOWN',
    'JOIN_PENDING',
  ],
  ['join', 500, 'invalid join token', 'FAILED', 'JOIN_TOKEN_INVALID'],
  [
    'join',
    400,
    'rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster',
    'FAILED',
    'JOIN_TOKEN_INVALID',
  ],
  ['join', 500, 'remote CA does not match fingerprint. Expected: 12ab', 'FAILED', 'CA_MISMATCH'],
  ['write', 500, 'rpc error: code = Unknown desc = update out of sequence', 'FAILED', 'OUT_OF_SEQUENCE'],
  [
    'write',
    400,
    'rpc error: code = FailedPrecondition desc = attempting to demote the last manager of the swarm',
    'FAILED',
    'LAST_MANAGER',
  ],
  [
    'write',
    400,
    "rpc error: code = FailedPrecondition desc = can't remove member from the raft: this would result in a loss of quorum",
    'FAILED',
    'WOULD_LOSE_QUORUM',
  ],
  [
    'write',
    404,
    "rpc error: code = NotFound desc = can't find manager in raft memberlist",
    'FAILED',
    'NOT_IN_RAFT_YET',
  ],
  [
    'read',
    503,
    'Swarm certificates have expired. To replace them, leave the swarm and join again.',
    'FAILED',
    'CERTIFICATES_EXPIRED',
  ],
  [
    'write',
    500,
    '--live-restore daemon configuration is incompatible with swarm mode',
    'FAILED',
    'SWARM_UNSUPPORTED',
  ],
  ['write', 404, 'rpc error: code = NotFound desc = could not find secret abc', 'FAILED', 'NOT_FOUND'],
  ['write', 404, 'rpc error: code = NotFound desc = could not find config abc', 'FAILED', 'NOT_FOUND'],
  ['read', 404, 'node nosuch not found', 'FAILED', 'NODE_NOT_FOUND'],
  [
    'write',
    400,
    "rpc error: code = FailedPrecondition desc = node abc is not down and can't be removed",
    'FAILED',
    'NODE_NOT_DOWN',
  ],
  [
    'write',
    400,
    'rpc error: code = FailedPrecondition desc = node abc is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal',
    'FAILED',
    'NODE_IS_MANAGER',
  ],
  [
    'write',
    503,
    'You are attempting to leave the swarm on a node that is participating as a manager. Removing this node leaves 1 managers out of 2. Without a Raft quorum your swarm will be inaccessible.',
    'FAILED',
    'LEAVE_NEEDS_DEMOTION',
  ],
  [
    'write',
    503,
    'You are attempting to leave the swarm on a node that is participating as a manager. Removing the last manager erases all current state of the swarm. Use `--force` to ignore this message. ',
    'FAILED',
    'LAST_MANAGER',
  ],
  [
    'write',
    503,
    'Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message.',
    'FAILED',
    'SWARM_LOCKED',
  ],
  [
    'write',
    500,
    'invalid base pool 10.0.0.0/33: invalid CIDR address: 10.0.0.0/33',
    'FAILED',
    'INVALID_ARGUMENT',
  ],
  [
    'write',
    400,
    'advertise address must be a non-zero IP address or network interface (with optional port number)',
    'FAILED',
    'INVALID_ARGUMENT',
  ],
  ['write', 500, 'something new', 'FAILED', 'ENGINE_ERROR'],
] as const)('%s %i «%s»', (call, status, message, outcome, code) => {
  expect(toEngineFailure(call, status, message)).toMatchObject({ outcome, code });
});
