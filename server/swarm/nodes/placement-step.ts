// The smallest change that lets a task run which no node can take. Pure.

import { sh } from '../../../shared/shell-word.ts';
import { type NextStep, nextStep } from '../../operations/next-step.ts';
import type { ExcludedNode, Placement } from './explain-placement.ts';
import type { Refusal } from './placement.ts';

type Of = { cluster: string; service: string };

/** Docker replaces the tasks of a node that is down: what they take there is free when it is back. */
const lasting = (refusals: readonly Refusal[]): readonly Refusal[] =>
  refusals[0]?.nodeState === 'DOWN'
    ? refusals.filter(({ rule }) => rule !== 'HOST_PORT' && rule !== 'MAX_REPLICAS')
    : refusals;

/** Nodes that a single rule refuses, and which. */
const almost = (excluded: readonly ExcludedNode[]) =>
  excluded.flatMap(({ refusals, ...node }) => {
    const [only, ...others] = lasting(refusals);
    return only && others.length === 0 ? [{ node, ...only }] : [];
  });

const startAnew = (text: string, { cluster, service }: Of, given: object = {}, flags = ''): NextStep =>
  nextStep(text, `skep service update ${flags}--force ${sh`${service}`}`, {
    name: 'updateService',
    input: { cluster, service, forceUpdate: true, ...given },
  });

/** A new task waits for the port, or the place, of the old one, which stays until the new one runs. */
export const stepForStartFirst = ({ excluded }: Placement, of: Of): NextStep | null =>
  almost(excluded).some(({ rule }) => rule === 'HOST_PORT' || rule === 'MAX_REPLICAS')
    ? startAnew(
        'Stop old tasks before new ones start',
        of,
        { updateConfig: { order: 'STOP_FIRST' } },
        '--update-order stop-first ',
      )
    : null;

/** @param lost ids of nodes that had the label before: the ones to give it back to. */
export const stepFor = (
  { nodes: all, excluded, placed }: Placement,
  { cluster, service }: Of,
  lost: readonly string[] = [],
): NextStep => {
  // Seen on 28.5: a task that waited for a port is not tried again when the port is free.
  if (excluded.length < all)
    return startAnew('A node can run it. If it still waits, start its tasks again', { cluster, service });
  const near = almost(excluded);
  const unlabelled = near.filter(({ label }) => label);
  const [first] = unlabelled;
  if (first?.label) {
    const again = unlabelled.filter(({ node }) => lost.includes(node.id));
    const nodes = again.length > 0 ? again : [first];
    const { key, value } = first.label;
    const label = value === '' ? key : `${key}=${value}`;
    const names = nodes.map(({ node }) => node.hostname);
    return nextStep(
      again.length > 0 ? 'Add the label again' : 'Add the label to a node that should run it',
      `${sh`skep node update --label-add ${label}`} ${names.map((name) => sh`${name}`).join(' ')}`,
      {
        name: 'updateNodeLabels',
        input: { cluster, nodes: nodes.map(({ node }) => node.id), set: [{ key, value }] },
      },
    );
  }
  const resting = near.find(({ nodeState }) => nodeState === 'DRAIN' || nodeState === 'PAUSE');
  if (resting) {
    const { id, hostname } = resting.node;
    return nextStep(`Make ${hostname} active again`, sh`skep node update --availability active ${hostname}`, {
      name: 'setNodeAvailability',
      input: { cluster, nodes: [id], availability: 'ACTIVE' },
    });
  }
  const down = near.find(({ rule }) => rule === 'AVAILABILITY');
  if (down)
    // It may be off, hang or be cut off, and then its tasks still run: the list of problems knows.
    return nextStep(`Bring ${down.node.hostname} back first. Its own problem says how`, 'skep problems');
  if (near.some(({ rule }) => rule === 'RESOURCES')) {
    const [most] = near
      .flatMap(({ fitting, node }) => (fitting ? [{ ...fitting, node }] : []))
      .sort((a, b) => b.amount - a.amount);
    return most
      ? nextStep(
          `Add a node, or reserve less. ${most.node.hostname} has the most left`,
          `skep service update ${most.flag} ${sh`${service}`}`,
        )
      : nextStep('Add a node, or reserve less for its services', sh`skep service inspect ${service}`);
  }
  if (placed > 0 && near.some(({ rule }) => rule === 'HOST_PORT' || rule === 'MAX_REPLICAS'))
    return nextStep('Add a node, or run fewer replicas', `${sh`skep service scale ${service}`}=${placed}`);
  return nextStep('Add a node that fits, or change the service', sh`skep service inspect ${service}`);
};
