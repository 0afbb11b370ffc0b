// Says why a node rejects tasks, and what ends that. All functions are pure.
import { sh } from '../../../shared/shell-quote.ts';
import { getImageRegistry } from '../../../stack-file/registry.ts';
import { type NextStep, nextStep } from '../../platform/next-step.ts';
import { remedyUnstartedOverlay } from '../clusters/health/address-remedies.ts';
import type { TaskFault } from '../clusters/health/node-faults.ts';
import { readEngineLogStep } from '../clusters/health/swarm-errors.ts';
import { findNodeError } from './node-errors.ts';

/** An engine that could not bind its address at its start fails to join any overlay network with this error. */
export const isDataPlaneError = (error: string): boolean =>
  error.includes('local data-plane address is not currently known');

export const explainRejections = (
  { tasks, registry }: TaskFault,
  name: string,
): { reason: string; next: NextStep } => {
  if (tasks.some(({ error }) => isDataPlaneError(error))) return remedyUnstartedOverlay(name);
  const [known] = tasks.flatMap(({ error }) => findNodeError(error)?.explain(name) ?? []);
  // Swarm avoids a node that has rejected tasks, so without the restart no task may ever show that the repair worked.
  if (known)
    return {
      reason: known.summary,
      next: nextStep(
        `${known.next.text}. Then restart Docker, which stops the tasks there. Without the restart, this problem lasts until a rejected service starts a task there`,
        `${known.next.command} && systemctl restart docker`,
      ),
    };
  if (registry) {
    const address = getImageRegistry(registry.image);
    return {
      reason: `it cannot reach the registry ${address}, although other nodes can: ${registry.error}`,
      next: nextStep(
        `Let ${name} connect to ${address}: check its firewall, DNS, proxy and trusted certificates. Skep tests it again by itself. To test it on ${name}`,
        sh`docker pull ${registry.image}`,
      ),
    };
  }
  return {
    reason: `its engine reports: ${tasks[0]?.error}`,
    next: {
      ...readEngineLogStep(name),
      text: `This problem ends when a rejected service starts a task on ${name}, or Docker restarts there. Look for the cause in its log`,
    },
  };
};
