// Stores the server's standing order to hold the pins of Down nodes, so that it also applies while the server is down.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { getErrorMessage } from '../../shared/error-message.ts';
import { parseJson } from '../../shared/json.ts';
import { replaceFile } from '../durable-file.ts';
import type { Log } from '../log.ts';

const orderSchema = z.object({
  cluster: z.string(),
  /** The host's own node. A node id belongs to one swarm, so the order never applies to another one. */
  nodeId: z.string(),
  /** Set from a refusal by the server until the agent attaches again. `clone` means that the host is in quarantine. */
  refusal: z.optional(z.enum(['refused', 'clone'])),
});

export type PinHoldOrder = z.infer<typeof orderSchema>;
export type OrderStore = ReturnType<typeof openOrderStore>;

/** @param isAllowed - whether SKEP_AGENT_ALLOW has HoldPins. Without it, a stored order is ignored. */
export function openOrderStore({ folder, isAllowed, log }: { folder: string; isAllowed: boolean; log: Log }) {
  const path = join(folder, 'pin-hold-order.json');
  // A damaged file counts as no order, so the server gives it again.
  let order =
    isAllowed && existsSync(path)
      ? orderSchema.safeParse(parseJson(readFileSync(path, 'utf8'))).data
      : undefined;

  return {
    get: (): PinHoldOrder | undefined => order,
    /** @throws Error if the file cannot be written. */
    save: (next: PinHoldOrder): void => {
      replaceFile(path, JSON.stringify(next));
      order = next;
    },
    setRefusal: (refusal: PinHoldOrder['refusal']): void => {
      if (!order || order.refusal === refusal) return;
      order = { ...order, refusal };
      try {
        replaceFile(path, JSON.stringify(order));
      } catch (error) {
        log.warn({ error: getErrorMessage(error) }, 'the order to hold pins could not be saved');
      }
    },
  };
}
