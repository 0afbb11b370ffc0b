// The result of each command that ends as DONE. The agent's executors return these types, and the server parses with these schemas.
import * as z from 'zod/mini';
import type { CommandName } from './commands.ts';
import * as cluster from './results/cluster.ts';
import { type RemoveResult, unvalidated } from './results/common.ts';
import * as disk from './results/disk.ts';
import * as networks from './results/networks.ts';
import * as probes from './results/probes.ts';
import * as secrets from './results/secrets.ts';
import * as services from './results/services.ts';
import * as volumes from './results/volumes.ts';
import * as workload from './results/workload.ts';

/** A field that is added to a result has to be optional, because older agents do not send it. */
export const resultSchemas = {
  AnswerProbes: probes.answerProbesResult,
  CheckRegistryLogin: services.checkRegistryLoginResult,
  CompareConfig: secrets.compareSecretOrConfigResult,
  CompareSecret: secrets.compareSecretOrConfigResult,
  CountDatagrams: probes.countDatagramsResult,
  CreateConfig: secrets.createSecretOrConfigResult,
  CreateNetwork: networks.createNetworkResult,
  CreateSecret: secrets.createSecretOrConfigResult,
  CreateService: services.createServiceResult,
  FreeDisk: disk.freeDiskResult,
  HoldPins: volumes.emptyResult,
  InitSwarm: unvalidated<{ nodeId: string; clusterId: string }>(),
  InspectVolumes: volumes.inspectVolumesResult,
  JoinSwarm: z.object({ nodeId: z.string().check(z.minLength(1)) }),
  LeaveSwarm: unvalidated<{ left: true }>(),
  ReadCluster: cluster.readClusterResult,
  ReadConfigData: secrets.readConfigDataResult,
  ReadConfigs: secrets.readSecretsOrConfigsResult,
  ReadContainers: workload.readContainersResult,
  ReadDataPathAddresses: probes.readDataPathAddressesResult,
  ReadDisk: disk.readDiskResult,
  ReadImage: services.readImageResult,
  ReadJoinToken: cluster.readJoinTokenResult,
  ReadLocalResources: disk.readLocalResourcesResult,
  ReadLogSizes: disk.readLogSizesResult,
  ReadNetworks: networks.readNetworksResult,
  ReadOverlayState: probes.readOverlayStateResult,
  ReadRemovable: disk.readRemovableResult,
  ReadSecrets: secrets.readSecretsOrConfigsResult,
  ReadServices: services.readServicesResult,
  ReadServiceTasks: services.readServiceTasksResult,
  ReadTasks: workload.readTasksResult,
  ReadUnlockKey: cluster.readUnlockKeyResult,
  ReadVolumes: disk.readVolumesResult,
  ReadWorkload: workload.readWorkloadResult,
  RecoverSwarm: unvalidated<{ nodeId: string }>(),
  RemoveConfig: unvalidated<RemoveResult>(),
  RemoveNetwork: unvalidated<RemoveResult>(),
  RemoveNode: unvalidated<RemoveResult>(),
  RemoveSecret: unvalidated<RemoveResult>(),
  RemoveService: unvalidated<RemoveResult>(),
  RemoveVolume: unvalidated<RemoveResult>(),
  RemoveVolumeCopy: volumes.removeVolumeCopyResult,
  HoldVolumes: volumes.emptyResult,
  ReleaseVolumes: volumes.emptyResult,
  ReplaceService: services.serviceWriteResult,
  RollBackService: services.serviceWriteResult,
  RotateJoinToken: cluster.rotateJoinTokenResult,
  SendDatagrams: probes.sendDatagramsResult,
  SendProbes: probes.sendProbesResult,
  /** False if the engine was not locked. */
  UnlockSwarm: unvalidated<{ unlocked: boolean }>(),
  /** False if the agent replaced its program and now exits to be restarted. */
  UpdateAgent: z.object({ isCurrent: z.boolean() }),
  UpdateConfig: unvalidated<{ changed: true }>(),
  /** `version` is the one that was read before the write. */
  UpdateNode: unvalidated<{ changed: boolean; version: number; attempts: number }>(),
  UpdateSecret: unvalidated<{ changed: true }>(),
  UpdateService: services.serviceWriteResult,
  UpdateSwarm: cluster.updateSwarmResult,
} satisfies Record<CommandName, z.ZodMiniType>;

type Results = { [Name in CommandName]: z.infer<(typeof resultSchemas)[Name]> };

/** The result of a command from an agent of any supported version. */
export type ResultOf<Name extends CommandName> = Results[Name];

/** The mapped type lets the compiler relate a generic name to its result without a cast. */
const parsers: { [Name in CommandName]: { parse(value: unknown): Results[Name] } } = resultSchemas;

/** @throws z.core.$ZodError if the value is not a result of this command. */
export const parseResult = <Name extends CommandName>(kind: Name, value: unknown): ResultOf<Name> =>
  parsers[kind].parse(value);
