// Maps engine errors to failure codes by their message. The status is ambiguous: 503 can be a wrong role, 500 a stale version.

import type { FailureCode } from '../../protocol/messages.ts';
import { CommandFailure } from '../commands/failure.ts';

// The first match wins. The texts are the same from engine 20.10 to 28.5 (moby daemon/cluster/errors.go,
// swarmkit manager/controlapi and manager/state/raft).
const codesByMessage: readonly (readonly [RegExp, FailureCode])[] = [
  [/already part of a swarm/, 'ALREADY_IN_SWARM'],
  [/not part of a swarm|not a swarm manager\. Use "docker swarm init"/, 'NOT_IN_SWARM'],
  [/Worker nodes can't be used/, 'NOT_MANAGER'],
  [/Manager is being prepared|does not have a leader/, 'NO_LEADER'],
  [/is encrypted and (?:needs to be unlocked|locked)/, 'SWARM_LOCKED'],
  [/certificates have expired/, 'CERTIFICATES_EXPIRED'],
  // live-restore, or a firewall backend without swarm support (moby daemon/config/config_linux.go, isSwarmCompatible).
  [/incompatible with swarm mode/, 'SWARM_UNSUPPORTED'],
  [/update out of sequence/, 'OUT_OF_SEQUENCE'],
  [/demote the last manager|Removing the last manager/, 'LAST_MANAGER'],
  [/result in a loss of quorum/, 'WOULD_LOSE_QUORUM'],
  [/can't find manager in raft memberlist/, 'NOT_IN_RAFT_YET'],
  [/is a cluster manager and is a member of the raft cluster/, 'NODE_IS_MANAGER'],
  [/is not down and can't be removed/, 'NODE_NOT_DOWN'],
  [/leave the swarm on a node that is participating as a manager/, 'LEAVE_NEEDS_DEMOTION'],
  [/invalid join token|valid join token is necessary/, 'JOIN_TOKEN_INVALID'],
  [/remote CA does not match fingerprint/, 'CA_MISMATCH'],
  [/invalid key provided|invalid key string/, 'UNLOCK_KEY_INVALID'],
  [/Timeout was reached before node joined/, 'JOIN_PENDING'],
  [/node \S+ not found/, 'NODE_NOT_FOUND'],
  [
    /(?:network|secret|config) \S+ not found|could not find (?:secret|config) |No such container/,
    'NOT_FOUND',
  ],
  [/network with name \S+ already exists|(?:secret|config) \S+ already exists/, 'NAME_TAKEN'],
  [/no such (?:container|image|volume)/i, 'NOT_FOUND'],
  [/ is in use by |volume is in use/, 'IN_USE'],
  [/service \S+ not found/, 'SERVICE_NOT_FOUND'],
  [/does not have a previous spec/, 'NO_PREVIOUS_SPEC'],
  [/name conflicts with an existing object/, 'NAME_TAKEN'],
  [/message is too large|received message larger than max|ResourceExhausted/, 'INVALID_ARGUMENT'],
  [
    /code = InvalidArgument|^invalid |Datapath port number|cannot assign requested address/,
    'INVALID_ARGUMENT',
  ],
];

const managerUnreachable =
  /code = Unavailable|connection refused|no route to host|i\/o timeout|could not find local IP address|Error while dialing/;

// A follower forwards writes to the leader. If that call breaks or Raft drops the proposal, the write may still be applied.
const forwardingInterrupted =
  /DeadlineExceeded|deadline exceeded|code = (?:Unavailable|Canceled|Aborted)|RST_STREAM|unexpected EOF|closed the stream without|lost leader status|request cancell?ed/;

// The follower could not connect to the leader, so nothing was proposed.
const leaderNotDialled = /Error while dialing/;

/**
 * Converts an error response of the engine.
 *
 * @param call - `write` for everything but GET; for `join`, network errors refer to the manager that was contacted
 */
export function toEngineFailure(
  call: 'read' | 'write' | 'join',
  status: number,
  message: string,
): CommandFailure {
  const match = codesByMessage.find(([text]) => text.test(message));
  if (match !== undefined) {
    // The engine keeps trying to join in the background.
    return new CommandFailure(match[1] === 'JOIN_PENDING' ? 'UNKNOWN' : 'FAILED', match[1], message);
  }
  if (call === 'join' && managerUnreachable.test(message)) {
    return new CommandFailure('FAILED', 'MANAGER_UNREACHABLE', message);
  }
  if (leaderNotDialled.test(message)) return new CommandFailure('FAILED', 'NO_LEADER', message);
  if (forwardingInterrupted.test(message)) {
    return call === 'read'
      ? new CommandFailure('FAILED', 'NO_LEADER', message)
      : new CommandFailure('UNKNOWN', 'ENGINE_TIMEOUT', message);
  }
  return new CommandFailure('FAILED', status === 400 ? 'INVALID_ARGUMENT' : 'ENGINE_ERROR', message);
}
