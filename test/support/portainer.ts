// A stand-in for the read-only part of Portainer's API, built from the source of its Community Edition 2.23.
// https://github.com/portainer/portainer/tree/develop/api/http/handler
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished } from 'vitest';
import type { LabHost } from '../../lab/host.ts';
import { readStack } from '../../stack-file/stack.ts';
import { callDocker } from './docker.ts';

export const portainerTokens = {
  admin: 'ptr_YWRtaW4=',
  user: 'ptr_dXNlcg==',
  session: 'eyJhbGciOiJIUzI1NiJ9.e30.c2ln',
};

/** Fields of Portainer's `Stack`, and the content of its entry file. Without one, reading it fails. */
export type StandInStack = { Name: string; content?: string } & Record<string, unknown>;

const users = [
  { Id: 1, Username: 'admin', Role: 1 },
  { Id: 2, Username: 'deploy', Role: 2 },
];
const teams = [{ Id: 1, Name: 'shop' }];

const withDefaults = ({ content: _, ...fields }: StandInStack, index: number, swarmId: string) => ({
  Id: index + 1,
  Type: 1,
  EndpointId: 1,
  SwarmId: swarmId,
  EntryPoint: 'docker-compose.yml',
  Env: null,
  ResourceControl: null as { Public?: boolean } | null,
  Status: 1,
  ProjectPath: `/data/compose/${index + 1}`,
  AdditionalFiles: null,
  AutoUpdate: null,
  Option: null,
  GitConfig: null,
  ...fields,
});

type Response = [status: number, body: unknown];
const toError = (status: number, message: string): Response => [status, { message, details: message }];

/**
 * Serves the stacks on loopback until the test ends, which fails if there was any request but the four that the import
 * may send. The ids of the stacks count from 1. Changes to `stacks` take effect at once.
 */
export const startPortainer = async (
  swarmId: string,
  stacks: StandInStack[],
  certificate?: { cert: string; key: string },
) => {
  const requests: string[] = [];
  const unexpected: string[] = [];
  const listStacks = (url: URL, isAdmin: boolean): Response => {
    const all = stacks.map((stack, index) => withDefaults(stack, index, swarmId));
    if (isAdmin) return [200, all];
    return JSON.parse(url.searchParams.get('filters') ?? '{}').IncludeOrphanedStacks
      ? toError(403, 'Permission denied to access orphaned stacks')
      : [200, all.filter(({ ResourceControl }) => ResourceControl?.Public)];
  };
  const respond = ({ method, url: path = '', headers }: IncomingMessage): Response => {
    const url = new URL(path, 'http://portainer');
    requests.push(`${method} ${url.pathname}`);
    const [, route, id] = /^\/api\/(stacks|users|teams|stacks\/(\d+)\/file)$/.exec(url.pathname) ?? [];
    if (method !== 'GET' || route === undefined) {
      unexpected.push(`${method} ${path}`);
      return toError(404, 'Not found');
    }
    const isAdmin =
      headers['x-api-key'] === portainerTokens.admin ||
      headers.authorization === `Bearer ${portainerTokens.session}`;
    if (!isAdmin && headers['x-api-key'] !== portainerTokens.user) return toError(401, 'Invalid JWT token');
    if (route === 'stacks') return listStacks(url, isAdmin);
    if (!isAdmin) return toError(403, 'Access denied');
    if (id === undefined) return [200, route === 'users' ? users : teams];
    const { content, CurrentDeploymentInfo: deployed, GitConfig } = Object(stacks[Number(id) - 1]);
    // Newer versions refuse while the git settings differ from the deployed ones.
    if (deployed && deployed.RepositoryURL !== GitConfig?.URL)
      return toError(409, 'Redeploy the stack first');
    return content === undefined
      ? toError(500, 'Unable to retrieve Compose file from disk')
      : [200, { StackFileContent: content }];
  };
  const listener: RequestListener = (request, response) => {
    const [status, body] = respond(request);
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  };
  const server = certificate ? createSecureServer(certificate, listener) : createServer(listener);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.close().closeAllConnections();
    expect(unexpected, 'requests that the import must not send to Portainer').toEqual([]);
  });
  return {
    url: `http${certificate ? 's' : ''}://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests,
  };
};

/** Creates a stack directly in the engine, with the specs that Portainer's `docker stack deploy` would send. */
export const deployWithoutSkep = async (
  host: LabHost,
  { Name, content = '' }: StandInStack,
  {
    folder = '/',
    variables = {},
    files = {},
  }: { folder?: string; variables?: Record<string, string>; files?: Record<string, string> } = {},
): Promise<void> => {
  const stack = readStack(Name, [{ name: 'docker-compose.yml', text: content }], {
    folder,
    getVariable: (name) => variables[name] ?? null,
    readFile: (path) => Buffer.from(files[path] ?? ''),
  });
  for (const { name, spec } of stack.networks)
    await callDocker(host, 'POST', '/networks/create', { ...spec, Name: name });
  for (const { spec, data } of stack.secrets)
    await callDocker(host, 'POST', '/secrets/create', {
      ...spec,
      Data: Buffer.from(data ?? []).toString('base64'),
    });
  for (const { spec } of stack.services) await callDocker(host, 'POST', '/services/create', spec);
};
