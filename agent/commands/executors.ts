// Maps each command type to its executor.

import type { CommandBody, CommandBodyOf, CommandName } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import { type Clock, createClock } from '../../shared/clock.ts';
import type { Engine } from '../engine/engine.ts';
import { createNodeCache, type NodeCache } from '../engine/node-cache.ts';
import { createServiceCache } from '../engine/service-cache.ts';
import { type HostNetwork, systemNetwork } from '../observe/host-network.ts';
import type { UpdateAgent } from '../update.ts';
import type { VolumeDeps } from '../volumes/deps.ts';
import { holdVolumes, releaseVolumes } from '../volumes/hold-volumes.ts';
import { createHolders } from '../volumes/holders.ts';
import { inspectVolumes } from '../volumes/inspect-volumes.ts';
import { removeVolume, removeVolumeCopy } from '../volumes/remove-volume.ts';
import { createNodeDiffer } from './changed-nodes.ts';
import { readCluster, readJoinToken, readUnlockKey, rotateJoinToken } from './cluster.ts';
import type { ExecutionResult } from './completion.ts';
import { countDatagrams, createDatagramSender, readDataPathAddresses } from './data-path.ts';
import { createDiskReader, freeDisk, readRemovable } from './disk.ts';
import { CommandFailure } from './failure.ts';
import { readImagePulls } from './image-pulls.ts';
import { readLocalResources } from './local-resources.ts';
import { createLogSizeReader } from './log-sizes.ts';
import { initSwarm, joinSwarm, leaveSwarm, recoverSwarm, unlockSwarm } from './membership.ts';
import { createNetwork, readNetworks, removeNetwork } from './networks.ts';
import { readNodeEvents } from './node-events.ts';
import { readTasks, removeNode, updateNode } from './nodes.ts';
import { readOverlayState } from './overlay-state.ts';
import { createProbeListener, type ProbeListener } from './probe-listen.ts';
import { answerProbes, probePorts } from './probes.ts';
import {
  compareSecretOrConfig,
  createSecretOrConfig,
  readConfigData,
  readSecretsOrConfigs,
  removeSecretOrConfig,
  updateSecretOrConfig,
} from './secrets.ts';
import { readServiceTasks } from './service-changes.ts';
import { createServiceRules, type ServiceRules } from './service-rules.ts';
import {
  checkRegistryLogin,
  createService,
  readImage,
  readServices,
  removeService,
  replaceService,
  rollBackService,
  updateService,
} from './services.ts';
import { updateSwarm } from './swarm-spec.ts';
import { readVolumes } from './volumes.ts';
import { readContainers, readWorkload } from './workload.ts';

/** All commands except UpdateNode, which also returns the observed node. */
type ResultOnlyCommand = Exclude<CommandName, 'UpdateNode'>;

/** An executor of a result with fields that older agents omit returns `Required<…>`, so that it cannot omit one itself. */
type Executors = {
  readonly [Name in ResultOnlyCommand]: (body: CommandBodyOf<Name>) => Promise<ResultOf<Name>>;
};

/** Executes one command. Rejects with CommandFailure. */
export type Execute = (body: CommandBody) => Promise<ExecutionResult>;

/**
 * Creates the executors for one engine.
 *
 * @param hostRoot - the folder at which the agent sees the host's files
 * @param serviceRules - the host access that services may have; none by default
 * @param update - replaces this agent's program
 * @param sendReport - resolves when the server has the host's current report
 * @param volumeDeps - shared with the streams that copy volumes
 */
export function createExecute({
  engine,
  hostRoot = '/',
  lastRead = createNodeCache(),
  serviceRules = createServiceRules({ allowsPrivileged: false, agentPaths: [] }),
  update = async () => {
    throw new CommandFailure('FAILED', 'ENGINE_ERROR', 'this agent has no program of its own');
  },
  startPinHolds = () => {
    throw new CommandFailure('FAILED', 'ENGINE_ERROR', 'this agent has no state folder');
  },
  sendReport = async () => {},
  clock = createClock(),
  volumeDeps = { engine, holders: createHolders({ engine, clock }), hostRoot, stateFolder: null, clock },
  network = systemNetwork,
  probeListener: listener = createProbeListener(),
}: {
  engine: Engine;
  hostRoot?: string;
  lastRead?: NodeCache;
  serviceRules?: ServiceRules;
  update?: UpdateAgent;
  startPinHolds?: (order: CommandBodyOf<'HoldPins'>) => void;
  sendReport?: () => Promise<void>;
  clock?: Clock;
  volumeDeps?: VolumeDeps;
  network?: HostNetwork;
  probeListener?: ProbeListener;
}): Execute {
  const readDiskOnce = createDiskReader(engine);
  const diffNodes = createNodeDiffer();
  const lastServices = createServiceCache();
  const readClusterChanges = async ({
    known = null,
    managersOnly,
    withNodeEvents,
  }: CommandBodyOf<'ReadCluster'>): Promise<ResultOf<'ReadCluster'>> => {
    if (managersOnly) return readCluster(engine, { managersOnly });
    const { nodes, ...cluster } = await readCluster(engine);
    lastRead.replaceAll(nodes);
    const nodeChanges = diffNodes(nodes, known);
    const nodeEvents = withNodeEvents ? await readNodeEvents(engine, clock.now()) : null;
    return { ...cluster, ...nodeChanges, nodeEvents };
  };
  const executors: Executors = {
    AnswerProbes: (body) => answerProbes(listener, body),
    CheckRegistryLogin: (body) => checkRegistryLogin(engine, body),
    CompareConfig: (body) => compareSecretOrConfig(engine, 'configs', body),
    CompareSecret: (body) => compareSecretOrConfig(engine, 'secrets', body),
    CountDatagrams: (body) => countDatagrams(network, body),
    CreateConfig: (body) => createSecretOrConfig(engine, 'configs', body),
    CreateNetwork: (body) => createNetwork(engine, body, serviceRules),
    CreateSecret: (body) => createSecretOrConfig(engine, 'secrets', body),
    CreateService: (body) => createService(engine, body, serviceRules),
    FreeDisk: (body) => freeDisk(engine, body),
    HoldPins: async (body) => {
      startPinHolds(body);
      return {};
    },
    InitSwarm: (body) => listener.close().then(() => initSwarm(engine, body)),
    InspectVolumes: (body) => inspectVolumes(volumeDeps, body),
    JoinSwarm: (body) => listener.close().then(() => joinSwarm(engine, body)),
    LeaveSwarm: (body) => leaveSwarm(engine, body),
    ReadCluster: readClusterChanges,
    ReadConfigData: (body) => readConfigData(engine, body.id),
    ReadConfigs: (body) => readSecretsOrConfigs(engine, 'configs', body),
    ReadContainers: async (body) => {
      if (body.sendsReport) await sendReport();
      return readContainers(engine, body);
    },
    ReadDataPathAddresses: () =>
      readDataPathAddresses(engine, (address) => network.readMtu(address) !== undefined),
    ReadDisk: readDiskOnce,
    ReadImage: (body) => readImage(engine, body),
    ReadJoinToken: (body) => readJoinToken(engine, body),
    ReadLocalResources: async (body) => ({
      ...(await readLocalResources(engine, body, hostRoot)),
      ...(body.pulls && { pulls: await readImagePulls(engine, body.pulls, hostRoot, clock.now()) }),
    }),
    ReadLogSizes: createLogSizeReader(engine),
    ReadNetworks: (body) => readNetworks(engine, body),
    ReadOverlayState: (body) => readOverlayState(engine, body),
    ReadRemovable: () => readRemovable(engine),
    ReadSecrets: (body) => readSecretsOrConfigs(engine, 'secrets', body),
    ReadServiceTasks: (body) => readServiceTasks(engine, body),
    ReadServices: (body) => readServices(engine, body, serviceRules, lastServices),
    ReadTasks: (body) => readTasks(engine, body),
    ReadUnlockKey: () => readUnlockKey(engine),
    ReadVolumes: () => readVolumes(engine),
    ReadWorkload: () => readWorkload(engine),
    RecoverSwarm: (body) => recoverSwarm(engine, body),
    RemoveConfig: (body) => removeSecretOrConfig(engine, 'configs', body.config),
    RemoveNetwork: (body) => removeNetwork(engine, body),
    RemoveNode: (body) => removeNode(engine, body),
    RemoveSecret: (body) => removeSecretOrConfig(engine, 'secrets', body.secret),
    RemoveService: (body) => removeService(engine, body),
    RemoveVolume: (body) => removeVolume(volumeDeps, body),
    RemoveVolumeCopy: (body) => removeVolumeCopy(volumeDeps, body),
    HoldVolumes: (body) => holdVolumes(volumeDeps, body),
    ReleaseVolumes: (body) => releaseVolumes(volumeDeps, body),
    ReplaceService: (body) => replaceService(engine, body, serviceRules, lastServices),
    RollBackService: (body) => rollBackService(engine, body, serviceRules),
    RotateJoinToken: (body) => rotateJoinToken(engine, body),
    SendDatagrams: createDatagramSender(engine, network),
    SendProbes: (body) => probePorts(network, body),
    UnlockSwarm: (body) => unlockSwarm(engine, body),
    UpdateAgent: (body) => update(body.sha256),
    UpdateConfig: (body) => updateSecretOrConfig(engine, 'configs', body),
    UpdateSecret: (body) => updateSecretOrConfig(engine, 'secrets', body),
    UpdateService: (body) => updateService(engine, body, serviceRules),
    UpdateSwarm: (body) => updateSwarm(engine, body),
  };
  const dispatch = <Name extends ResultOnlyCommand>(
    kind: Name,
    body: CommandBodyOf<Name>,
  ): Promise<ResultOf<Name>> => executors[kind](body);
  return async (body) => {
    if (body.kind === 'UpdateNode') return updateNode(engine, body, lastRead);
    return { result: await dispatch(body.kind, body) };
  };
}
