// The HTTP server of a simulated engine. It handles the Unix socket, API versions, request bodies, errors and
// injected faults.
import { linkSync, renameSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { ApiError } from './api-error.ts';
import { serveArchive } from './archive-routes.ts';
import { streamLogs } from './container-logs.ts';
import type { EngineProfile } from './engine-versions.ts';
import { streamEvents } from './events-route.ts';
import type { FaultRule, Faults } from './faults.ts';
import { getSwarmHeader } from './info.ts';
import type { Engine, World } from './model.ts';
import { parseBody } from './request-body.ts';
import { findRoute } from './routes.ts';

/** A request that an engine responded to, recorded so that tests can count requests. */
export type CallRecord = {
  readonly method: string;
  readonly path: string;
  readonly status: number;
  /** The size of the response's body, or 0 for a stream. */
  readonly bytes: number;
};

export type EngineServer = {
  listen(): Promise<void>;
  /**
   * Closes every connection. `crash` leaves the socket file behind, so that connecting is refused as after a
   * kill -9.
   */
  close(mode: 'crash' | 'clean'): Promise<void>;
  /** Resumes the requests that arrived while the engine was frozen. */
  thaw(): void;
};

const parseApiVersion = (text: string): number => {
  const [major = '0', minor = '0'] = text.split('.');
  return Number(major) * 1_000 + Number(minor);
};

const assertVersion = (profile: EngineProfile, version: string): void => {
  if (parseApiVersion(version) > parseApiVersion(profile.apiVersion)) {
    throw new ApiError(
      400,
      `client version ${version} is too new. Maximum supported API version is ${profile.apiVersion}`,
    );
  }
  if (parseApiVersion(version) < parseApiVersion(profile.minApiVersion)) {
    throw new ApiError(
      400,
      `client version ${version} is too old. Minimum supported API version is ${profile.minApiVersion}, please upgrade your client to a newer version`,
      profile.tooOldIsPlain,
    );
  }
};

const readText = async (request: IncomingMessage): Promise<string> => {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks).toString('utf8');
};

const send = (response: ServerResponse, status: number, body: unknown): void => {
  if (response.destroyed || response.headersSent) return;
  if (body === undefined) {
    response.writeHead(status, { 'Content-Length': 0 }).end();
    return;
  }
  const text = `${JSON.stringify(body)}\n`;
  response.writeHead(status, {
    'Content-Type': 'application/json',
    'Content-Length': Buffer.byteLength(text),
  });
  response.end(text);
};

const sendError = (response: ServerResponse, error: unknown): void => {
  if (!(error instanceof ApiError)) {
    send(response, 500, { message: error instanceof Error ? error.message : 'unknown error' });
  } else if (error.isPlainText) {
    response
      .writeHead(error.status, { 'Content-Type': 'text/plain; charset=utf-8' })
      .end(`${error.message}\n`);
  } else {
    send(response, error.status, { message: error.message });
  }
};

const applyFault = async (
  faults: Faults,
  fault: FaultRule,
  response: ServerResponse,
): Promise<'go on' | 'done'> => {
  switch (fault.kind) {
    case 'delay':
      await delay(fault.delayMs ?? 1_000);
      return 'go on';
    case 'hold':
      await faults.whenCleared(fault);
      return 'go on';
    case 'cut':
    case 'flip-bit':
      return 'go on';
    case 'hang':
      return 'done';
    case 'die':
      response.destroy();
      return 'done';
    case 'bad-json':
      response.writeHead(200, { 'Content-Type': 'application/json' }).end('{"ID":"cut');
      return 'done';
    case 'status':
      send(response, fault.status ?? 500, { message: fault.message ?? 'simulated fault' });
      return 'done';
    default:
      return fault.kind satisfies never;
  }
};

/** Creates the server without listening yet. */
export const createEngineServer = ({
  world,
  engine,
  faults,
  onResponse,
}: {
  world: World;
  engine: Engine;
  faults: Faults;
  onResponse: (call: CallRecord) => void;
}): EngineServer => {
  const frozenRequests = new Set<() => void>();
  const { profile } = engine;

  const handleRequest = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (engine.process === 'paused') await new Promise<void>((resolve) => frozenRequests.add(resolve));
    const url = new URL(request.url ?? '/', 'http://engine');
    const [, version, rest] = /^\/v(\d+(?:\.\d+)?)(\/.*)$/.exec(url.pathname) ?? [];
    const path = rest ?? url.pathname;
    const [, archiveContainer] = /^\/containers\/([^/]+)\/archive$/.exec(path) ?? [];
    const method = request.method === 'HEAD' && !archiveContainer ? 'GET' : (request.method ?? 'GET');
    response.on('finish', () => {
      const bytes = Number(response.getHeader('Content-Length') ?? 0);
      onResponse({ method, path, status: response.statusCode, bytes });
    });
    response.setHeader('Api-Version', profile.apiVersion);
    response.setHeader('Docker-Experimental', 'false');
    response.setHeader('Ostype', 'linux');
    response.setHeader('Server', `Docker/${profile.version} (linux)`);
    const text = archiveContainer ? '' : await readText(request);
    if (version !== undefined) assertVersion(profile, version);
    const fault = faults.take(method, path);
    const isEndedByFault = async (when: FaultRule['when']): Promise<boolean> =>
      fault !== undefined &&
      (fault.when ?? 'before') === when &&
      (await applyFault(faults, fault, response)) === 'done';
    if (fault && (await isEndedByFault('before'))) return;
    if (archiveContainer !== undefined) {
      const target = {
        container: decodeURIComponent(archiveContainer),
        path: url.searchParams.get('path') ?? '',
      };
      await serveArchive(engine, target, { request, response, faultKind: fault?.kind, isEndedByFault });
      return;
    }
    if (method === 'GET' && path === '/_ping') {
      if (profile.swarmHeader) response.setHeader('Swarm', getSwarmHeader(engine));
      response.writeHead(200, { 'Content-Type': 'text/plain; charset=utf-8', 'Content-Length': 2 }).end('OK');
      return;
    }
    if (method === 'GET' && path === '/events') {
      streamEvents(world, engine, url.searchParams, response);
      return;
    }
    const [, logsContainerId] = /^\/containers\/([^/]+)\/logs$/.exec(path) ?? [];
    if (method === 'GET' && logsContainerId !== undefined) {
      streamLogs(world, engine, decodeURIComponent(logsContainerId), url.searchParams, response);
      return;
    }
    const found = findRoute(method, path);
    if (!found) throw new ApiError(404, 'page not found');
    const { bodyType } = found.route;
    const body = bodyType === undefined ? {} : parseBody(profile, text, bodyType);
    const result = await found.route.handle({
      registryAuth: String(request.headers['x-registry-auth'] ?? ''),
      world,
      engine,
      ref: found.ref,
      query: url.searchParams,
      body,
      apiVersion: version ?? profile.apiVersion,
    });
    if (fault && (await isEndedByFault('after'))) return;
    send(response, found.route.status ?? 200, result);
  };

  const server = createServer((request, response) => {
    handleRequest(request, response).catch((error: unknown) => {
      if (response.headersSent) response.destroy();
      else sendError(response, error);
    });
  });
  server.keepAliveTimeout = 0;
  server.requestTimeout = 0;

  return {
    listen: () =>
      new Promise((resolve, reject) => {
        rmSync(engine.socketPath, { force: true });
        server.once('error', reject);
        server.listen(engine.socketPath, () => {
          server.off('error', reject);
          resolve();
        });
      }),
    close: async (mode) => {
      const backupPath = `${engine.socketPath}.dead`;
      // Node unlinks the socket when it closes; a killed engine does not.
      if (mode === 'crash') linkSync(engine.socketPath, backupPath);
      await new Promise<void>((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      });
      if (mode === 'crash') renameSync(backupPath, engine.socketPath);
      frozenRequests.clear();
    },
    thaw: () => {
      for (const resume of frozenRequests) resume();
      frozenRequests.clear();
    },
  };
};
