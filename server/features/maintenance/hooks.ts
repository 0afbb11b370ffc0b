// The HTTP hooks that the server's configuration names. A caller knows names, never addresses; nor does any record.
import { ProxyError } from '../../../shared/proxy.ts';
import { Failure } from '../../platform/failure.ts';
import { fetchWithProxy } from '../../platform/proxy-fetch.ts';

/** What a hook is told. */
export type HookCall = {
  operation: string;
  cluster: string;
  node: { id: string; hostname: string; role: string };
  /** Its host in Skep; null: none is enrolled. */
  host: { id: string; name: string } | null;
};

export type Hooks = ReturnType<typeof createHooks>;

export const createHooks = ({
  addresses,
  timeoutSeconds,
}: {
  addresses: ReadonlyMap<string, string>;
  timeoutSeconds: number;
}) => ({
  names: [...addresses.keys()],
  /**
   * Posts the call as JSON and waits for the answer.
   * @param key the same each time that the same call is made, also after a restart: `Idempotency-Key`.
   * @returns the HTTP status, 2xx.
   * @throws Failure HOOK_FAILED for any other status, no answer in time, or no connection; `signal`'s reason.
   */
  call: async (name: string, key: string, call: HookCall, signal: AbortSignal): Promise<number> => {
    const address = addresses.get(name);
    const failed = (why: string): Failure =>
      new Failure(
        'HOOK_FAILED',
        `hook ${name} ${why}; ${call.node.hostname} stays in drain`,
        `check the hook, then run: skep node update --availability active ${call.node.hostname}; or start the maintenance again`,
      );
    if (address === undefined) throw failed('is no longer in the server’s configuration');
    const late = AbortSignal.timeout(timeoutSeconds * 1_000);
    const response = await fetchWithProxy(address, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'idempotency-key': key },
      body: JSON.stringify(call),
      redirect: 'manual',
      signal: AbortSignal.any([signal, late]),
    }).catch(({ cause }: Error) => {
      signal.throwIfAborted();
      if (cause instanceof ProxyError) throw failed(`could not be reached: ${cause.message}`);
      // Other errors may name the address.
      throw failed(late.aborted ? `did not answer within ${timeoutSeconds} seconds` : 'could not be reached');
    });
    await response.body?.cancel().catch(() => undefined);
    if (!response.ok) throw failed(`answered ${response.status}`);
    return response.status;
  },
});
