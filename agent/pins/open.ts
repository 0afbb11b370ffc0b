// Assembles the holds of pins, the only changes that an agent decides itself. README.md has the reasons.
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { Clock } from '../../shared/clock.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import { CommandFailure } from '../commands/failure.ts';
import type { Engine } from '../engine/engine.ts';
import type { Session } from '../link/connection-loop.ts';
import type { Log } from '../log.ts';
import { openOrderStore, type PinHoldOrder } from './order.ts';
import { watchPins } from './watch.ts';
import { openWriteJournal } from './write-journal.ts';

/** Other failures, such as those of the server's database, say nothing about this host. */
const refusals: Readonly<Record<string, PinHoldOrder['refusal']>> = {
  UNAUTHENTICATED: 'refused',
  HOST_QUARANTINED: 'clone',
  ENGINE_CLAIMED: 'clone',
};

/** @param isAllowed - whether SKEP_AGENT_ALLOW has HoldPins */
export function openPinHolds(deps: {
  folder: string;
  isAllowed: boolean;
  engine: Engine;
  clock: Clock;
  log: Log;
}) {
  const orders = openOrderStore(deps);
  const journal = openWriteJournal(deps);
  const watcher = watchPins({ ...deps, orders, journal });

  return {
    getNodeId: (): string | undefined => orders.get()?.nodeId,
    /** Executes HoldPins. */
    start: ({ cluster, nodeId }: CommandBodyOf<'HoldPins'>): void => {
      try {
        orders.save({ cluster, nodeId });
      } catch (error) {
        const message = `the agent cannot store the order in ${deps.folder}: ${getErrorMessage(error)}`;
        throw new CommandFailure('REFUSED', 'JOURNAL_FAILED', message);
      }
      journal.compact();
      watcher.onGap();
    },
    onEvent: watcher.onEvent,
    onGap: watcher.onGap,
    onRefused: (code: string | undefined): void => {
      const refusal = refusals[code ?? ''];
      if (refusal) orders.setRefusal(refusal);
    },
    attached: (session: Session): Promise<void> => {
      if (orders.get()?.refusal) {
        orders.setRefusal(undefined);
        watcher.onGap();
      }
      return journal.attached(session);
    },
    detached: journal.detached,
    stop: (): void => {
      watcher.stop();
      journal.close();
    },
  };
}
