// Says what a service waits for while its pin is held. All functions are pure.

import { followsPin, isPinHeld } from '../../../../../shared/service-pins.ts';
import { viewStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../clusters/cluster.ts';
import { isSuperseded } from '../../../clusters/superseded.ts';
import type { Cause } from '../../../tasks/task-cause.ts';
import type { Service } from '../../swarm-service.ts';

export type HoldWait = { isNodeReady: boolean; text: string };

/** The former node of a host that has joined again keeps its held label, but nothing waits for it. */
export const listHeldNodes = (
  nodes: Cluster['nodes'],
  service: Pick<Service, 'name' | 'constraints'>,
): ObservedNode[] =>
  followsPin(service)
    ? [...nodes.values()].filter((node) => isPinHeld(node.labels, service.name) && !isSuperseded(node, nodes))
    : [];

const toHoldWait = ({ hostname, status }: Pick<ObservedNode, 'hostname' | 'status'>): HoldWait =>
  status.state === 'READY'
    ? { isNodeReady: true, text: `waits for its old task on ${hostname} to stop` }
    : { isNodeReady: false, text: `waits for ${hostname} to return` };

/** Returns null unless the pin is held. A Ready node comes first, because its hold ends first. */
export const findHoldWait = (nodes: Cluster['nodes'], service: Service): HoldWait | null => {
  const waits = listHeldNodes(nodes, service).map(toHoldWait);
  return waits.find(({ isNodeReady }) => isNodeReady) ?? waits[0] ?? null;
};

/** For a node that would take the task if its pin were not held. */
export const explainHoldOnReadyNode = ({ name }: Service, node: ObservedNode): Cause => {
  const summary = toHoldWait(node).text;
  return {
    summary,
    text: `${summary}. Skep holds its pin until then, so that two tasks never write to the same data`,
    next: viewStep('It starts by itself. See its tasks', skep.listTasks(name)),
  };
};

/** @param placement why no node can run the task, apart from the hold. */
export const explainHoldOnAbsentNode = (placement: Cause, node: ObservedNode): Cause => ({
  ...placement,
  summary: toHoldWait(node).text,
  text: `${placement.text}. Skep holds its pin until ${node.hostname} is back and has stopped the old task`,
});

export const holdRejectionText = 'Skep held its pin, because its old task had not stopped';

export const explainHoldRejection = ({ name }: Service): Cause => ({
  summary: holdRejectionText,
  text: `${holdRejectionText}. The task itself did not fail`,
  next: viewStep('See its tasks', skep.listTasks(name)),
});
