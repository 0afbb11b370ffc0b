// The open operations of a stack, and which new ones may wait behind them.

import { sh } from '../../../../shared/shell-quote.ts';
import type { Operation } from '../../../operations/operation.ts';
import type { Operations } from '../../../operations/operations.ts';
import { Failure } from '../../../platform/failure.ts';
import { describeBlocker } from '../../../platform/remedies.ts';
import { getStalledSinceMs } from '../../../swarm/services/rollout/stuck.ts';
import { stackLockKey } from './stack-lock.ts';

export type QueueDeps = { operations: () => Pick<Operations, 'listOpen'> };

/** A queued deployment holds its files in memory. */
const maxQueueLength = 50;

export const listStackQueue = ({ operations }: QueueDeps, clusterId: string, stack: string): Operation[] =>
  operations()
    .listOpen()
    .filter(({ locks }) => locks.includes(stackLockKey(clusterId, stack)));

/** @throws Failure BUSY */
export const assertQueueHasRoom = (queue: readonly Operation[], stack: string): void => {
  if (queue.length >= maxQueueLength)
    throw new Failure(
      'BUSY',
      `${stack} already has ${queue.length} open operations`,
      'list them: skep op ls --open',
    );
};

/**
 * A stalled deployment does not count, because the rollback replaces it.
 * @throws Failure BUSY, because the caller cannot know yet which deployment a rollback would revert.
 */
export const assertNotDeploying = (queue: readonly Operation[], stack: string): void => {
  const open = queue.find(
    (other) =>
      other.action === 'deployStack' && other.state !== 'CANCELLING' && getStalledSinceMs(other) === null,
  );
  if (open)
    throw new Failure(
      'BUSY',
      `${stack} is still being deployed`,
      sh`wait for it: skep op wait ${open.id}; or stop it: skep op cancel ${open.id}`,
      describeBlocker(open.id, `${stack} is still being deployed`),
    );
};
