// The swarm object: the defaults and validation of its spec, and its JSON form.
import { ApiError, grpcError } from './api-error.ts';
import { formatJoinToken } from './identifiers.ts';
import { getNumber, getObject, getString, isJsonObject, type JsonObject } from './json-fields.ts';
import type { Cluster } from './model.ts';

const HOUR_NS = 3_600e9;

/** Returns swarmkit's defaults (manager.go, api/defaults), as GET /swarm shows them after an init. */
const createDefaultSwarmSpec = (): JsonObject => ({
  Name: 'default',
  Labels: {},
  Orchestration: { TaskHistoryRetentionLimit: 5 },
  Raft: {
    SnapshotInterval: 10_000,
    KeepOldSnapshots: 0,
    LogEntriesForSlowFollowers: 500,
    ElectionTick: 10,
    HeartbeatTick: 1,
  },
  Dispatcher: { HeartbeatPeriod: 5e9 },
  CAConfig: { NodeCertExpiry: 7_776_000e9 },
  TaskDefaults: {},
  EncryptionConfig: { AutoLockManagers: false },
});

/** Returns the spec that an update stores. Nothing is merged, so omitted fields are lost. */
export const parseSwarmSpec = (body: JsonObject): JsonObject => {
  const raft = getObject(body, 'Raft');
  return {
    Name: 'default',
    Labels: getObject(body, 'Labels'),
    Orchestration: {
      TaskHistoryRetentionLimit: getNumber(getObject(body, 'Orchestration'), 'TaskHistoryRetentionLimit'),
    },
    Raft: {
      KeepOldSnapshots: 0,
      ...raft,
      ElectionTick: getNumber(raft, 'ElectionTick'),
      HeartbeatTick: getNumber(raft, 'HeartbeatTick'),
    },
    Dispatcher: getObject(body, 'Dispatcher'),
    CAConfig: getObject(body, 'CAConfig'),
    TaskDefaults: getObject(body, 'TaskDefaults'),
    EncryptionConfig: { AutoLockManagers: getObject(body, 'EncryptionConfig').AutoLockManagers === true },
  };
};

/**
 * @throws ApiError 400 for a name other than `default`, a certificate expiry below one hour, or a negative
 * heartbeat period.
 */
export const assertSwarmSpec = (body: JsonObject): void => {
  const name = getString(body, 'Name');
  if (name !== '' && name !== 'default') throw new ApiError(400, 'swarm spec must be named "default"');
  const expiry = getNumber(getObject(body, 'CAConfig'), 'NodeCertExpiry');
  if (expiry !== 0 && expiry < HOUR_NS)
    throw grpcError('InvalidArgument', 'minimum certificate expiry time is: 1h0m0s');
  if (getNumber(getObject(body, 'Dispatcher'), 'HeartbeatPeriod') < 0) {
    throw grpcError('InvalidArgument', 'heartbeat time period cannot be a negative duration');
  }
};

/** Merges the spec of an init request into an existing one. Zero values are ignored. */
export const mergeSwarmSpec = (input: JsonObject, base = createDefaultSwarmSpec()): JsonObject => {
  const spec = { ...base };
  for (const [key, value] of Object.entries(input)) {
    const old = spec[key];
    if (isJsonObject(value) && isJsonObject(old)) {
      spec[key] = {
        ...old,
        ...Object.fromEntries(
          Object.entries(value).filter(([, fieldValue]) => fieldValue !== 0 && fieldValue !== null),
        ),
      };
    }
  }
  return spec;
};

/** `Swarm.Cluster` of GET /info. */
export const toClusterInfoJson = (cluster: Cluster): JsonObject => ({
  ID: cluster.id,
  Version: { Index: cluster.versionIndex },
  CreatedAt: cluster.createdAt,
  UpdatedAt: cluster.updatedAt,
  Spec: cluster.spec,
  TLSInfo: {
    TrustRoot: cluster.ca.trustRoot,
    CertIssuerSubject: (cluster.nextCa ?? cluster.ca).issuerSubject,
    CertIssuerPublicKey: (cluster.nextCa ?? cluster.ca).issuerPublicKey,
  },
  RootRotationInProgress: cluster.nextCa !== undefined,
  DefaultAddrPool: cluster.defaultAddrPool,
  SubnetSize: cluster.subnetSize,
  DataPathPort: cluster.dataPathPort,
});

/** GET /swarm. */
export const toSwarmJson = (cluster: Cluster): JsonObject => ({
  ...toClusterInfoJson(cluster),
  JoinTokens: {
    Worker: formatJoinToken(cluster.ca.digest, cluster.tokenSecrets.worker),
    Manager: formatJoinToken(cluster.ca.digest, cluster.tokenSecrets.manager),
  },
});
