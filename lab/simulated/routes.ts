// The routing table of the simulated Engine API.

import { ApiError } from './api-error.ts';
import { accessCluster } from './cluster-access.ts';
import { inspectContainer, stopContainer } from './containers.ts';
import { createContainer, createVolume, importImage } from './create-routes.ts';
import {
  deleteContainer,
  deleteImage,
  deleteVolume,
  getDiskUsage,
  listExistingContainers,
  listImages,
  listVolumes,
  pruneBuildCache,
} from './disk-routes.ts';
import { getInfoJson, getVersionJson } from './info.ts';
import { initSwarm } from './init.ts';
import { joinSwarm } from './join.ts';
import type { JsonObject } from './json-fields.ts';
import { getUnlockKey, leaveSwarm, unlockSwarm } from './leave.ts';
import type { Engine, World } from './model.ts';
import {
  createNetwork,
  deleteNetwork,
  inspectNetwork,
  listNetworks,
  pruneNetworks,
} from './network-routes.ts';
import { deleteNode, inspectNode, listNodes, updateNode } from './node-routes.ts';
import { parseFlag } from './query.ts';
import { logIn, readDistribution } from './registry.ts';
import { killContainer } from './schedule.ts';
import {
  createSecretOrConfig,
  deleteSecretOrConfig,
  inspectSecretOrConfig,
  listSecretsOrConfigs,
  updateSecretOrConfig,
} from './secret-config-routes.ts';
import { adjustForApiVersion, omitZeroLimit } from './service-fields.ts';
import {
  createService,
  deleteService,
  inspectService,
  inspectTask,
  listServices,
  listTasks,
  updateService,
} from './service-routes.ts';
import { toSwarmJson } from './swarm-spec.ts';
import { updateSwarm } from './swarm-update.ts';

/** A parsed request, as passed to a route's handler. */
type RouteContext = {
  readonly world: World;
  readonly engine: Engine;
  /** The decoded path segment that matched `*`. */
  readonly ref: string;
  readonly query: URLSearchParams;
  readonly body: JsonObject;
  /** The API version in the path, or the engine's own if the path has none. */
  readonly apiVersion: string;
  /** The X-Registry-Auth header, or an empty string if there is none. */
  readonly registryAuth: string;
};

/** The result of a route's handler is sent as JSON, or as an empty body if it is undefined. */
export type Route = {
  readonly pattern: string;
  /** The status on success. Default: 200. */
  readonly status?: number;
  /** The Go type of the JSON body. Without it, the body is not parsed. */
  readonly bodyType?: string;
  readonly handle: (context: RouteContext) => Promise<unknown> | unknown;
};

/** All JSON routes. The HTTP server handles `/_ping`, `/events`, container logs and archives itself. */
const ROUTES: readonly Route[] = [
  { pattern: 'GET /info', handle: ({ world, engine }) => getInfoJson(world, engine) },
  { pattern: 'GET /version', handle: ({ engine }) => getVersionJson(engine) },
  {
    pattern: 'GET /swarm',
    handle: async ({ world, engine }) => toSwarmJson(await accessCluster(world, engine, 'read')),
  },
  {
    pattern: 'POST /swarm/init',
    bodyType: 'swarm.InitRequest',
    handle: ({ world, engine, body }) => initSwarm(world, engine, body),
  },
  {
    pattern: 'POST /swarm/join',
    bodyType: 'swarm.JoinRequest',
    handle: ({ world, engine, body }) => joinSwarm(world, engine, body),
  },
  {
    pattern: 'POST /swarm/leave',
    handle: ({ world, engine, query }) => leaveSwarm(world, engine, parseFlag(query, 'force')),
  },
  {
    pattern: 'POST /swarm/update',
    bodyType: 'swarm.Spec',
    handle: ({ world, engine, query, body }) => updateSwarm(world, engine, query, body),
  },
  {
    pattern: 'GET /swarm/unlockkey',
    handle: async ({ world, engine }) => ({ UnlockKey: await getUnlockKey(world, engine) }),
  },
  {
    pattern: 'POST /swarm/unlock',
    bodyType: 'swarm.UnlockRequest',
    handle: ({ world, engine, body }) => unlockSwarm(world, engine, body),
  },
  { pattern: 'GET /nodes', handle: ({ world, engine, query }) => listNodes(world, engine, query) },
  { pattern: 'GET /nodes/*', handle: ({ world, engine, ref }) => inspectNode(world, engine, ref) },
  {
    pattern: 'POST /nodes/*/update',
    bodyType: 'swarm.NodeSpec',
    handle: ({ world, engine, ref, query, body }) => updateNode(world, engine, ref, query, body),
  },
  {
    pattern: 'DELETE /nodes/*',
    handle: ({ world, engine, ref, query }) => deleteNode(world, engine, ref, query),
  },
  { pattern: 'GET /services', handle: ({ world, engine, query }) => listServices(world, engine, query) },
  {
    pattern: 'POST /services/create',
    bodyType: 'swarm.ServiceSpec',
    status: 201,
    handle: ({ world, engine, body, apiVersion, registryAuth }) =>
      createService(world, engine, omitZeroLimit(adjustForApiVersion(apiVersion, body)), registryAuth),
  },
  {
    pattern: 'GET /services/*',
    handle: ({ world, engine, ref, query }) =>
      inspectService(world, engine, ref, parseFlag(query, 'insertDefaults')),
  },
  {
    pattern: 'POST /services/*/update',
    bodyType: 'swarm.ServiceSpec',
    handle: ({ world, engine, ref, query, body, apiVersion, registryAuth }) =>
      updateService(
        world,
        engine,
        ref,
        query,
        omitZeroLimit(adjustForApiVersion(apiVersion, body)),
        registryAuth,
      ),
  },
  { pattern: 'DELETE /services/*', handle: ({ world, engine, ref }) => deleteService(world, engine, ref) },
  {
    pattern: 'GET /distribution/*/json',
    handle: ({ world, ref, registryAuth }) => readDistribution(ref, registryAuth, world),
  },
  { pattern: 'POST /auth', bodyType: 'registry.AuthConfig', handle: ({ body }) => logIn(body) },
  { pattern: 'GET /tasks', handle: ({ world, engine, query }) => listTasks(world, engine, query) },
  { pattern: 'GET /tasks/*', handle: ({ world, engine, ref }) => inspectTask(world, engine, ref) },
  { pattern: 'GET /networks', handle: ({ world, engine, query }) => listNetworks(world, engine, query) },
  {
    pattern: 'GET /networks/*',
    handle: ({ world, engine, ref, query }) => inspectNetwork(world, engine, ref, query),
  },
  {
    pattern: 'POST /networks/create',
    bodyType: 'network.CreateRequest',
    status: 201,
    handle: ({ world, engine, body }) => createNetwork(world, engine, body),
  },
  {
    pattern: 'POST /networks/prune',
    handle: ({ world, engine, query }) => pruneNetworks(world, engine, query),
  },
  {
    pattern: 'DELETE /networks/*',
    status: 204,
    handle: ({ world, engine, ref }) => deleteNetwork(world, engine, ref),
  },
  {
    pattern: 'GET /secrets',
    handle: ({ world, engine, query }) => listSecretsOrConfigs(world, engine, 'secrets', query),
  },
  {
    pattern: 'GET /secrets/*',
    handle: ({ world, engine, ref }) => inspectSecretOrConfig(world, engine, 'secrets', ref),
  },
  {
    pattern: 'POST /secrets/create',
    bodyType: 'swarm.SecretSpec',
    status: 201,
    handle: ({ world, engine, body }) => createSecretOrConfig(world, engine, 'secrets', body),
  },
  {
    pattern: 'POST /secrets/*/update',
    bodyType: 'swarm.SecretSpec',
    handle: ({ world, engine, ref, query, body }) =>
      updateSecretOrConfig(world, engine, 'secrets', ref, query, body),
  },
  {
    pattern: 'DELETE /secrets/*',
    status: 204,
    handle: ({ world, engine, ref }) => deleteSecretOrConfig(world, engine, 'secrets', ref),
  },
  {
    pattern: 'GET /configs',
    handle: ({ world, engine, query }) => listSecretsOrConfigs(world, engine, 'configs', query),
  },
  {
    pattern: 'GET /configs/*',
    handle: ({ world, engine, ref }) => inspectSecretOrConfig(world, engine, 'configs', ref),
  },
  {
    pattern: 'POST /configs/create',
    bodyType: 'swarm.ConfigSpec',
    status: 201,
    handle: ({ world, engine, body }) => createSecretOrConfig(world, engine, 'configs', body),
  },
  {
    pattern: 'POST /configs/*/update',
    bodyType: 'swarm.ConfigSpec',
    handle: ({ world, engine, ref, query, body }) =>
      updateSecretOrConfig(world, engine, 'configs', ref, query, body),
  },
  {
    pattern: 'DELETE /configs/*',
    status: 204,
    handle: ({ world, engine, ref }) => deleteSecretOrConfig(world, engine, 'configs', ref),
  },
  { pattern: 'GET /containers/json', handle: ({ engine, query }) => listExistingContainers(engine, query) },
  { pattern: 'GET /containers/*/json', handle: ({ engine, ref }) => inspectContainer(engine, ref) },
  {
    pattern: 'DELETE /containers/*',
    status: 204,
    handle: ({ engine, ref }) => deleteContainer(engine, ref),
  },
  { pattern: 'GET /images/json', handle: ({ engine }) => listImages(engine) },
  { pattern: 'DELETE /images/*', handle: ({ engine, ref }) => deleteImage(engine, ref) },
  { pattern: 'GET /volumes', handle: ({ engine, query }) => listVolumes(engine, query) },
  { pattern: 'DELETE /volumes/*', status: 204, handle: ({ engine, ref }) => deleteVolume(engine, ref) },
  {
    pattern: 'POST /volumes/create',
    bodyType: 'volume.CreateOptions',
    status: 201,
    handle: ({ world, engine, body }) => createVolume(world, engine, body),
  },
  { pattern: 'POST /images/create', handle: ({ engine, query }) => importImage(engine, query) },
  {
    pattern: 'POST /containers/create',
    bodyType: 'container.CreateRequest',
    status: 201,
    handle: ({ world, engine, query, body }) => createContainer(world, engine, query, body),
  },
  { pattern: 'GET /system/df', handle: ({ engine }) => getDiskUsage(engine) },
  { pattern: 'POST /build/prune', handle: ({ engine }) => pruneBuildCache(engine) },
  {
    pattern: 'POST /containers/*/stop',
    status: 204,
    handle: ({ engine, ref }) => stopContainer(engine, ref),
  },
  {
    pattern: 'POST /containers/*/kill',
    handle: ({ world, engine, ref, query }) => killContainer(world, engine, ref, query.get('signal')),
  },
  {
    pattern: 'POST /containers/*/exec',
    handle: () => {
      throw new ApiError(
        501,
        'this engine is simulated and runs no programs. Run the demo as root for real engines',
      );
    },
  },
];

/** Finds the route of a request and the path segment that matched its `*`. */
export const findRoute = (method: string, path: string): { route: Route; ref: string } | undefined => {
  // An image name counts as one segment, even if it contains slashes.
  const encodedPath = path.replace(/(?<=^\/distribution\/).+(?=\/json$)/, (image) =>
    image.replaceAll('/', '%2F'),
  );
  const segments = `${method} ${encodedPath}`.split('/');
  for (const route of ROUTES) {
    const pattern = route.pattern.split('/');
    if (pattern.length !== segments.length) continue;
    if (!pattern.every((segment, index) => segment === '*' || segment === segments[index])) continue;
    const wildcardIndex = pattern.indexOf('*');
    return { route, ref: wildcardIndex < 0 ? '' : decodeURIComponent(segments[wildcardIndex] ?? '') };
  }
  return undefined;
};
