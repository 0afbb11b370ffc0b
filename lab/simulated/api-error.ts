// The errors of the simulated engine: one error class, and the verbatim Docker messages that several
// endpoints share.

/** An error response of the Engine API. */
export class ApiError extends Error {
  readonly status: number;
  /** If true, the engine sends the message as plain text instead of `{"message":...}`. */
  readonly isPlainText: boolean;
  constructor(status: number, message: string, isPlainText = false) {
    super(message);
    this.status = status;
    this.isPlainText = isPlainText;
  }
}

/** Messages from moby's daemon/cluster/errors.go and from swarmkit, as observed on 20.10, 26.1 and 28.5. */
export const ERROR_MESSAGES = {
  // From moby daemon/cluster/errors.go. /info reports it as the swarm's error.
  certificateExpired: 'Swarm certificates have expired. To replace them, leave the swarm and join again.',
  notInSwarm:
    'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.',
  notManager:
    "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run this command on a manager node or promote the current node to a manager.",
  alreadyInSwarm:
    'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.',
  notPartOfSwarm: 'This node is not part of a swarm',
  noLeader:
    "The swarm does not have a leader. It's possible that too few managers are online. Make sure more than half of the managers are online.",
  beingPrepared:
    'This node is not a swarm manager. Manager is being prepared or has trouble connecting to the cluster.',
  locked:
    'Swarm is encrypted and needs to be unlocked before it can be used. Please use "docker swarm unlock" to unlock it.',
  leaveLocked:
    'Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message.',
  joinTimeout:
    'Timeout was reached before node joined. The attempt to join the swarm will continue in the background. Use the "docker info" command to see the current swarm status of your node.',
} as const;

/** gRPC codes that the engine wraps, with the HTTP status that moby maps each to. */
const GRPC_STATUS = {
  InvalidArgument: 400,
  NotFound: 404,
  AlreadyExists: 409,
  FailedPrecondition: 400,
  Unavailable: 503,
  DeadlineExceeded: 500,
  Unknown: 500,
} as const;

/** Creates an error that the engine passes on from swarmkit: `rpc error: code = … desc = …`. */
export const grpcError = (code: keyof typeof GRPC_STATUS, message: string): ApiError =>
  new ApiError(GRPC_STATUS[code], `rpc error: code = ${code} desc = ${message}`);
