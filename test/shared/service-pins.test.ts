// The constraint of a pin, and the host access that changing it needs.

import { expect, it } from 'vitest';
import { capabilities } from '../../protocol/capabilities.ts';
import { checkAccess } from '../../server/swarm/clusters/object-rules/host-access.ts';
import {
  addOneHostPin,
  addPin,
  carryOverPin,
  hasMultiHostPin,
  hasOneReplicaPin,
  removePin,
} from '../../shared/service-pins.ts';
import type { ServiceSpec } from '../../shared/service-spec.ts';
import { changesHostAccess } from '../../shared/spec-policy/classify.ts';
import { addTemporaryChange } from '../../shared/temporary-changes.ts';

const toSpec = (Constraints: string[], MaxReplicas?: number): ServiceSpec => ({
  Name: 'Shop_db',
  Labels: {},
  TaskTemplate: { Placement: { Constraints, ...(MaxReplicas && { MaxReplicas }) } },
});
const worker = 'node.role==worker';

it.each([undefined, 1, 3])('gives back the user’s limit of %s replicas per node', (limit) => {
  const spec = toSpec([worker], limit);
  const pinned = addPin(spec, true);
  expect(pinned.TaskTemplate?.Placement).toEqual({
    Constraints: [worker, 'node.labels.skep.pin.shop_db==true'],
    MaxReplicas: 1,
  });
  expect(addPin(pinned, true)).toEqual(pinned);
  expect(removePin(pinned)).toEqual(spec);
  expect(removePin(carryOverPin(pinned, toSpec([worker], 2)))).toEqual(toSpec([worker], 2));
});

it.each([
  ['node.labels.skep.pin.shop_db==true', false],
  ['Node.Labels.skep.pin.shop_db == TRUE', false],
  ['node.labels.skep.pin.bank_db==true', true],
  ['node.labels.skep.pin.shop_db!=true', true],
  ['node.labels.SKEP.pin.shop_db==true', true],
])('adding or removing %s needs host access: %s', (constraint, expected) => {
  const [without, within] = [toSpec([worker]), toSpec([worker, constraint])];
  expect([changesHostAccess(without, within), changesHostAccess(within, without)]).toEqual([
    expected,
    expected,
  ]);
});

it('does not let a pin replace another constraint without host access', () => {
  expect(changesHostAccess(toSpec([worker]), addPin(toSpec([]), true))).toBe(true);
  expect(changesHostAccess(toSpec([worker]), addPin(toSpec([worker]), true))).toBe(false);
});

const withHold = (spec: ServiceSpec, maxReplicas: number, userMaxReplicas: number): ServiceSpec =>
  addTemporaryChange(spec, {
    kind: 'CONFINEMENT',
    nodeId: 'a',
    operationId: 'operation',
    maxReplicas,
    userMaxReplicas,
    excludedNodeIds: ['b'],
  });

it.each([0, 2, 3])('lets a hold and a pin lower a limit of %s replicas per node, and restore it', (limit) => {
  const spec = toSpec([worker], limit);
  const held = withHold(spec, 2, limit);
  for (const [a, b] of [
    [spec, held],
    [spec, addPin(spec, true)],
    [held, addPin(held, true)],
  ] as const)
    expect([changesHostAccess(a, b), changesHostAccess(b, a)]).toEqual([false, false]);
});

it('needs host access to raise the limit of replicas per node, whatever the labels claim', () => {
  const spec = toSpec([worker], 1);
  const pinned = addPin(spec, false);
  for (const [stored, next] of [
    [spec, withHold(spec, 5, 1)],
    [spec, withHold(spec, 5, 5)],
    // The end of this hold would remove the limit.
    [spec, withHold(spec, 1, 0)],
    [withHold(spec, 1, 1), toSpec([worker])],
    [spec, addPin(toSpec([worker], 5), false)],
    [pinned, addPin(toSpec([worker]), false)],
    [pinned, addPin(toSpec([worker]), true)],
  ] as const)
    expect(changesHostAccess(stored, next), JSON.stringify(next)).toBe(true);
});

it('needs updated agents to pin a service with host access', () => {
  const check = (known: string[]) =>
    checkAccess(
      [
        {
          id: 'a',
          name: 'a',
          report: { agentVersion: '0.3.0', allow: ['UpdateService'], capabilities: known },
        },
      ] as never,
      () => true,
      {
        subject: 'changing db',
        needs: ['UpdateService'],
        findings: [{ level: 'privileged', description: 'a bind mount', isExempt: true }],
        exemption: capabilities.servicePins,
      },
    ).denial;
  expect(check([capabilities.hostAccessExemptions])?.missingAccess.needs).toContain(capabilities.servicePins);
  expect(check([capabilities.servicePins])).toBeNull();
});

it.each([undefined, 1, 3])('allows one replica on one host, and gives back the limit of %s', (limit) => {
  const spec = toSpec([worker], limit);
  const pinned = addOneHostPin(spec, true);
  expect(pinned.TaskTemplate?.Placement?.MaxReplicas).toBe(1);
  expect([hasOneReplicaPin(pinned), hasMultiHostPin(pinned)]).toEqual([true, false]);
  expect([hasOneReplicaPin(addPin(spec, true)), hasMultiHostPin(addPin(spec, true))]).toEqual([false, true]);
  expect(removePin(pinned)).toEqual(spec);
  expect(carryOverPin(pinned, spec)).toEqual(pinned);
  expect([changesHostAccess(spec, pinned), changesHostAccess(pinned, spec)]).toEqual([false, false]);
  // Released agents exempt the limit only if they find the user's own in this way.
  expect(Number.parseInt(pinned.Labels?.['skep.pinned.max-replicas-per-node'] ?? '', 10)).toBe(limit ?? 0);
});
