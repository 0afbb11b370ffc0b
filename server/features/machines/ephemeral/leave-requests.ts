// Handles the request of an agent to decommission its own host. The agent chooses nothing but the deadline.
import type { Clock } from '../../../../shared/clock.ts';
import type { RequestLeave } from '../../../hosts/agents/request-handlers.ts';
import { type JoinLines, toLineRequester } from '../../../hosts/join-lines.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Operations } from '../../../operations/operations.ts';
import { Failure } from '../../../platform/failure.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import { removeActionName } from './remove-host.ts';

/** Requests that follow each other more quickly share one operation, so that a host cannot flood the audit log. */
const minIntervalMs = 5_000;

type Attempt = { requestId: string; atMs: number; input: Record<string, unknown> };

export const createLeaveHandler = ({
  hosts,
  joinLines,
  operations,
  clock,
}: {
  hosts: Hosts;
  joinLines: JoinLines;
  operations: Operations;
  clock: Clock;
}): RequestLeave => {
  const attempts = new Map<string, Attempt>();
  hosts.onRemove((id) => attempts.delete(id));

  const isBeingRemoved = (hostId: string): boolean =>
    operations
      .listOpen()
      .some(({ action, targets }) => action === removeActionName && targets[0]?.id === hostId);

  return async ({ hostId, bootId }, { requestId, deadlineSeconds }) => {
    const host = hosts.find(hostId);
    if (!host) return { hasLeft: true };
    const line = host.isEphemeral ? joinLines.findByHost(host) : null;
    if (!line)
      throw new Failure('FORBIDDEN', `${host.name} is not ephemeral, so only a user can take it out`);
    if (isBeingRemoved(hostId)) return { hasLeft: false };
    const atMs = clock.monotonicMs();
    let attempt = attempts.get(hostId);
    if (!attempt || (attempt.requestId !== requestId && atMs - attempt.atMs >= minIntervalMs)) {
      const input = { host: hostId, leave: { bootId, deadlineSeconds }, idempotencyKey: uuidv7() };
      attempt = { requestId, atMs, input };
      attempts.set(hostId, attempt);
    }
    const { operation } = await operations.perform(toLineRequester(line), removeActionName, {
      ...attempt.input,
      reason: 'the host asked to leave',
      waitSeconds: 0,
    });
    if (operation.endedAt === null) return { hasLeft: false };
    if (operation.state === 'SUCCEEDED') return { hasLeft: true };
    const { code = 'CANCELLED', message = `operation ${operation.id} was cancelled` } =
      operation.failure ?? {};
    const isRetried = Boolean(hosts.find(hostId)?.autoJoin?.removal);
    throw new Failure(
      code,
      isRetried ? `${message}. If its node is already drained, Skep finishes the leave later` : message,
    );
  };
};
