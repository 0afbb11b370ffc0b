// The states and causes of a node's health. diagnose-node.ts decides which apply.
import type { NodeObservation } from '../observe/observation.ts';

export const healthStates = {
  HEALTHY:
    'The managers list the node as Ready, and Skep knows of no fault of its engine, network, tasks or disk.',
  IMPAIRED:
    'The node is Ready, but its overlay network is broken, it cannot start tasks, its disk is full, it fails as a manager, or Skep cannot reach its engine.',
  DOWN: 'The node does not take part in the swarm.',
  UNKNOWN: 'Skep can confirm neither that the node works nor that it is down.',
} as const;
type HealthState = keyof typeof healthStates;

/** Each clause is about the node. Problems, outages and advice use the same words. */
export const healthCauses = {
  HOST_UNREACHABLE: 'neither its agent nor its engine responds',
  AGENT_SILENT: 'its agent is not connected',
  ENGINE_DOWN: 'its engine does not respond',
  SWARM_LOCKED: 'its engine waits for the unlock key',
  WRONG_CLOCK: 'its engine was started with a wrong clock, and therefore rejects its certificate',
  CERTIFICATE_EXPIRED: 'its certificate has expired',
  MANAGER_PORT_BLOCKED: 'it was promoted, but the managers cannot connect to its manager port',
  SWARM_ERROR: 'its engine cannot start its node',
  RESTARTED: 'it has restarted, and has not reconnected to the managers yet',
  ADDRESS_CHANGED: 'it no longer has the address with which it joined',
  NO_HEARTBEAT: 'its engine runs, but the managers do not hear from it',
  MISSING: 'the managers do not hear from it',
  MANAGER_UNREACHABLE: 'the other managers cannot reach it',
  NOT_MANAGER: 'its engine does not work as a manager',
  FORMER_MANAGER: 'it was a manager before a recovery, and no longer works as one',
  DATA_PATH_BLOCKED: 'the traffic of overlay networks between it and other nodes is blocked',
  GOSSIP_BROKEN: 'its engine does not learn from other nodes where their tasks are',
  OVERLAY_NOT_STARTED:
    'its engine could not start overlay networks, as when its address appears only after Docker has started',
  PATH_MTU_LOW: 'large packets of overlay networks are lost between it and other nodes',
  SOURCE_ADDRESS_MISMATCH:
    'overlay traffic between it and other nodes is dropped, because its source address is wrong',
  TASKS_REJECTED: 'it keeps rejecting tasks',
  PULL_STALLED: 'its download of an image has stalled',
  DISK_FULL: 'the disk of its engine is full',
  LEFT_SWARM: 'its engine left the swarm',
  REJOINED: 'its host joined again as another node',
  JOIN_UNFINISHED: 'Docker added it for a join that was repeated or did not finish',
  AWAITING_HEARTBEAT: 'the managers wait for its next heartbeat',
  NO_QUORUM: 'the managers have no quorum',
  CLUSTER_UNREACHABLE: 'no manager responds through an agent',
  NOT_RECORDED: 'the server could not store its state',
} as const;
export type HealthCause = keyof typeof healthCauses;

export type Diagnosis =
  { state: 'HEALTHY'; cause: null } | { state: Exclude<HealthState, 'HEALTHY'>; cause: HealthCause };

/** `since` is in ISO 8601. It is null if the state has not changed since Skep first saw the node. */
export type NodeHealth = Diagnosis & { since: string | null };

export const healthy: Diagnosis = { state: 'HEALTHY', cause: null };

/** Returns the health of a node that has no diagnosis yet: a new one, or one that an earlier release stored. */
export const getInitialHealth = ({ status }: Pick<NodeObservation, 'status'>): NodeHealth => {
  if (status.state === 'READY') return { ...healthy, since: null };
  return status.state === 'DOWN'
    ? { state: 'DOWN', cause: 'MISSING', since: null }
    : { state: 'UNKNOWN', cause: 'AWAITING_HEARTBEAT', since: null };
};

const statePhrases: Readonly<Record<HealthState, string>> = {
  HEALTHY: 'is healthy',
  IMPAIRED: 'is impaired',
  DOWN: 'is down',
  UNKNOWN: 'has an unknown state',
};

export const summarizeHealth = (name: string, { state, cause }: Diagnosis): string =>
  `${name} ${statePhrases[state]}${cause ? `: ${healthCauses[cause]}` : ''}.`;
