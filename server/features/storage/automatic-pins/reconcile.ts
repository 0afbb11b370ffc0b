// Makes the change that the pin of one service needs, as an operation of the cluster's protection.

import { flattenLines } from '../../../../shared/printable.ts';
import { computeRetryDelayMs } from '../../../../shared/retry-delay.ts';
import { protectionActor } from '../../../audit/actor.ts';
import type { Operation } from '../../../operations/operation.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import type { PinChange } from './plan.ts';
import { toPinKey } from './state.ts';
import type { AutomaticPinDeps } from './validate.ts';
import { validatePinChange } from './validate.ts';
import { cacheAdvice } from './warnings.ts';

/** A change that has to wait is checked again after this time, which costs one read and writes no record. */
const recheckMs = 30_000;
/** Each failed operation is in the audit log, so the retries become rare. */
const retryDelays = { firstMs: 15_000, maxMs: 3_600_000 };
const waitSeconds = 60;

const getReason = (change: PinChange): string => {
  if (change.action === 'restorePinLabel') return 'the label was removed outside Skep';
  if (change.action === 'removeAutomaticPin')
    return change.hasTieEnded
      ? 'the service’s own constraint no longer ties it to that host'
      : 'the service no longer needs local data';
  return change.tie === undefined
    ? `the service has local data. ${cacheAdvice}`
    : 'the service has local data on the node that its constraint names, and a pin keeps a second task off that data';
};

/** @returns the operation, null if nothing was to be changed, or why the change was not made. */
export const reconcilePin = (
  deps: AutomaticPinDeps,
  clusterId: string,
  name: string,
): Promise<Operation | string | null> => {
  const { automaticPins, state, clock } = deps;
  const key = toPinKey(clusterId, name);
  const delay = (reason: string, hasFailed: boolean): string => {
    const earlierFailures = automaticPins.delays.get(key)?.failureCount ?? 0;
    automaticPins.delays.set(key, {
      reason,
      serviceVersion: state.service(clusterId, name)?.version ?? 0,
      retryAtMs:
        clock.monotonicMs() + (hasFailed ? computeRetryDelayMs(retryDelays, earlierFailures) : recheckMs),
      failureCount: earlierFailures + Number(hasFailed),
    });
    return reason;
  };
  const perform = async (change: PinChange): Promise<Operation> => {
    const requester = { actor: protectionActor, requestId: uuidv7(), sourceAddress: null };
    const input = { cluster: clusterId, service: name, reason: getReason(change), waitSeconds };
    return (await deps.operations().perform(requester, change.action, input)).operation;
  };

  return automaticPins.runExclusive(key, async () => {
    const validated = await validatePinChange(deps, clusterId, name).catch(catchFailure);
    if (validated instanceof Failure) return delay(flattenLines(validated.message), false);
    const operation = validated && (await perform(validated.change).catch(catchFailure));
    if (operation instanceof Failure) return delay(flattenLines(operation.message), true);
    if (operation && operation.state !== 'SUCCEEDED')
      return delay(
        flattenLines(operation.failure?.message ?? `operation ${operation.id} has not ended`),
        true,
      );
    automaticPins.delays.delete(key);
    return operation;
  });
};
