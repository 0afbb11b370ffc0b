// The constraint of a pin, and the host access that changing it needs.
import { expect, it } from 'vitest';
import { capabilities } from '../../protocol/capabilities.ts';
import { checkAccess } from '../../server/swarm/clusters/object-rules/host-access.ts';
import { addPin, carryOverPin, removePin } from '../../shared/service-pins.ts';
import type { ServiceSpec } from '../../shared/service-spec.ts';
import { changesHostAccess } from '../../shared/spec-policy/classify.ts';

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
