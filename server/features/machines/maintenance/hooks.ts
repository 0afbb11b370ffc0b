// Calls the HTTP hooks from the server's configuration. Callers and records see only their names, never their
// addresses.
import { ProxyError } from '../../../../shared/proxy.ts';
import { Failure } from '../../../platform/failure.ts';
import { fetchWithProxy } from '../../../platform/proxy-fetch.ts';
import { type DrainState, formatRestartHint } from './restart-hint.ts';

export type HookEvent = 'DRAINED' | 'RETURNED';

/** The request body of a hook. */
export type HookPayload = {
  event: HookEvent;
  operation: string;
  cluster: string;
  node: { id: string; hostname: string; role: string };
  /** The node's host in Skep, or null if none is enrolled. */
  host: { id: string; name: string } | null;
};

export type MaintenanceHooks = ReturnType<typeof createMaintenanceHooks>;

export const createMaintenanceHooks = ({
  addresses,
  timeoutSeconds,
}: {
  addresses: ReadonlyMap<string, string>;
  timeoutSeconds: number;
}) => ({
  names: [...addresses.keys()],
  /**
   * Posts the payload as JSON and waits for the response.
   * @param idempotencyKey is sent as `Idempotency-Key`, and stays the same when the call is repeated, even
   * after a restart.
   * @returns the 2xx HTTP status.
   * @throws Failure HOOK_FAILED for any other status, a timeout or a connection error; the reason of `signal`
   * if it aborts.
   */
  call: async (
    name: string,
    idempotencyKey: string,
    call: HookPayload,
    signal: AbortSignal,
    drainState: DrainState = { earlier: 'ACTIVE' },
  ): Promise<number> => {
    const address = addresses.get(name);
    const hookFailure = (reason: string): Failure =>
      call.event === 'RETURNED'
        ? new Failure(
            'HOOK_FAILED',
            `hook ${name} ${reason}; ${call.node.hostname} is back, but may get no traffic`,
            'check the hook, then start the maintenance again for the remaining nodes',
          )
        : new Failure(
            'HOOK_FAILED',
            `hook ${name} ${reason}; ${call.node.hostname} ${drainState.skipsDrain ? 'was not drained' : 'stays in drain'}`,
            formatRestartHint('check the hook', call.node.hostname, drainState),
          );
    if (address === undefined) throw hookFailure('is no longer in the server’s configuration');
    const timeout = AbortSignal.timeout(timeoutSeconds * 1_000);
    const response = await fetchWithProxy(address, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'idempotency-key': idempotencyKey },
      body: JSON.stringify(call),
      redirect: 'manual',
      signal: AbortSignal.any([signal, timeout]),
    }).catch(({ cause }: Error) => {
      signal.throwIfAborted();
      if (cause instanceof ProxyError) throw hookFailure(`could not be reached: ${cause.message}`);
      // Other error messages may contain the address.
      throw hookFailure(
        timeout.aborted ? `did not answer within ${timeoutSeconds} seconds` : 'could not be reached',
      );
    });
    await response.body?.cancel().catch(() => undefined);
    if (!response.ok) throw hookFailure(`answered ${response.status}`);
    return response.status;
  },
});
