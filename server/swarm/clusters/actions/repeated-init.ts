// Validates initCluster on a host that is already in a cluster. It succeeds if it asks for what is there.
import type { Host } from '../../../hosts/host.ts';
import { defaultAddressPool, defaultSubnetSize } from '../../../hosts/preflight/address-pool.ts';
import { defaultDataPathPort } from '../../../hosts/preflight/pairs.ts';
import type { Database } from '../../../platform/database/database.ts';
import { Failure, remedy } from '../../../platform/failure.ts';
import { hostSubject } from '../../../platform/finding.ts';
import { formatNextStep, mutationStep, type NextStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { normalizeSubnet } from '../../../platform/subnet.ts';
import type { Cluster } from '../cluster.ts';
import type { SwarmObservation } from '../observe/observation.ts';
import { isAutolocked } from '../settings.ts';
import {
  findAddressDifferences,
  formatDifference,
  type MemberAddresses,
  type SettingDifference,
} from './member-addresses.ts';
import type { ProtectionRequest } from './protection.ts';
import { readWritableCluster, type SpecDeps } from './write-swarm-spec.ts';

/** Null for a setting that the caller left out. It is not compared, because it may have been changed since. */
export type InitSettings = MemberAddresses &
  ProtectionRequest & {
    name: string | null;
    dataPathPort: number | null;
    defaultAddrPool: string[] | null;
    subnetSize: number | null;
    autolock: boolean | null;
  };

/** `step` changes the setting. Docker cannot change those that have none. */
type InitDifference = SettingDifference & { step?: NextStep };

const compare = (
  setting: string,
  current: string | number,
  requested: string | number | null | undefined,
  step?: NextStep,
): InitDifference[] =>
  requested == null || requested === current
    ? []
    : [{ setting, current: String(current), requested: String(requested), ...(step && { step }) }];

const formatSwitch = (isOn: boolean): string => (isOn ? 'on' : 'off');
const formatPool = (subnets: readonly string[]): string => subnets.map(normalizeSubnet).join(' and ');

const findSwarmDifferences = (
  { id: cluster, name: currentName, protection: level }: Cluster,
  swarm: SwarmObservation,
  {
    name,
    autolock,
    protectData = null,
    protection = null,
    dataPathPort,
    defaultAddrPool,
    subnetSize,
  }: InitSettings,
): InitDifference[] => [
  ...compare(
    'name',
    currentName,
    name,
    mutationStep('Rename the cluster', skep.renameCluster({ id: cluster, name: currentName }, name ?? '')),
  ),
  ...compare(
    'autolock setting',
    formatSwitch(isAutolocked(swarm.spec)),
    autolock === null ? null : formatSwitch(autolock),
    mutationStep(
      'Change autolock',
      skep.updateCluster(currentName, { [`autolock=${autolock === true}`]: true }, { cluster, autolock }),
    ),
  ),
  ...compare(
    'data protection',
    formatSwitch(level !== 'NONE'),
    protectData === null ? null : formatSwitch(protectData),
    mutationStep(
      'Change the data protection',
      skep.updateCluster(
        currentName,
        { [protectData ? 'protect-data' : 'no-protect-data']: true },
        { cluster, protectData },
      ),
    ),
  ),
  ...compare(
    'protection level',
    level.toLowerCase(),
    protection?.toLowerCase(),
    mutationStep(
      'Change the protection',
      skep.setProtection({ id: cluster, name: currentName }, protection ?? level),
    ),
  ),
  ...compare('data path port', swarm.dataPathPort || defaultDataPathPort, dataPathPort),
  ...compare(
    'address pool',
    formatPool(swarm.defaultAddrPool) || defaultAddressPool,
    defaultAddrPool && formatPool(defaultAddrPool),
  ),
  // The engine ignores the mask length of an init that has no pool.
  ...compare('mask length', swarm.subnetSize || defaultSubnetSize, defaultAddrPool && subnetSize),
];

const createRefusal = (host: Host, title: string, details: readonly string[], steps: NextStep[]): Failure =>
  new Failure(
    'ALREADY_IN_SWARM',
    details.length === 0 ? title : `${title}: it has ${details.join('; ')}`,
    remedy(steps.map(formatNextStep).join('. '), ...steps),
    { title, subjects: details.map((detail) => hostSubject(host, `has ${detail}`)) },
  );

/** @throws Failure ALREADY_IN_SWARM that names each difference, NODE_NOT_READY, or from the read. */
export const validateRepeatedInit = async (
  deps: SpecDeps & { db: Pick<Database, 'read'> },
  host: Host,
  cluster: Cluster,
  requested: InitSettings,
): Promise<void> => {
  const { swarm, nodes } = await readWritableCluster(deps, cluster.id);
  const node = nodes.find(({ id }) => id === host.report?.swarm?.nodeId);
  if (node?.role === 'WORKER')
    throw createRefusal(
      host,
      `host ${host.name} is already a worker of ${cluster.name}`,
      [],
      [
        nextStep(`To make it a manager of ${cluster.name}, promote it`, skep.promoteNodes([node.id])),
        nextStep('To create another cluster, choose a host that is in none', skep.listHosts()),
      ],
    );
  if (node?.managerStatus?.reachability !== 'REACHABLE')
    throw new Failure(
      'NODE_NOT_READY',
      `host ${host.name} is already in ${cluster.name}, but does not work as a manager`,
      remedy('see why: skep problems', nextStep('See why', skep.listProblems())),
    );
  const differences: InitDifference[] = [
    ...findSwarmDifferences(cluster, swarm, requested),
    ...(await findAddressDifferences(deps.db, host, requested)),
  ];
  if (differences.length === 0) return;
  const fixed = differences.filter(({ step }) => !step).map(({ setting }) => `the ${setting}`);
  throw createRefusal(
    host,
    `host ${host.name} is already a manager of ${cluster.name}, with other settings`,
    differences.map(formatDifference),
    [
      nextStep(
        fixed.length === 0
          ? 'Repeat the command with the current settings'
          : `Repeat the command with the current settings. Docker cannot change ${fixed.join(' or ')} afterwards`,
      ),
      ...differences.flatMap(({ step }) => step ?? []),
    ],
  );
};
