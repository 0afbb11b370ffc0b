// Tests how the renewal of a demoted node's certificate is inferred from its updates.
import { describe, expect, it } from 'vitest';
import { inferRenewal } from '../../../../server/swarm/nodes/certificate-renewal.ts';

/**
 * Returns the state after each update.
 * @param updates their times in ms, starting with the demotion. R marks the change of the role.
 */
const listStates = (updates: string) => {
  const events = updates.split(' ').map((word) => ({
    nodeId: 'n',
    action: 'update',
    attributes: { name: 'web-2', ...(word.endsWith('R') && { 'role.old': 'manager', 'role.new': 'worker' }) },
    timeNano: `${1_800_000_000_000 + Number.parseInt(word, 10)}000000`,
  }));
  return events.map((_, index) => inferRenewal(events.slice(0, index + 1)));
};

describe('the renewal after a demotion', () => {
  // The first three were recorded on Engine 20.10, which wrote the worker's certificate at the last update.
  it.each([
    ['the first certificate precedes the new role', '5 513 515 516R 3410 3411'],
    ['the first certificate follows the new role, twice', '5 514 515R 516 517 10108 10111'],
    ['the second renewal starts at once', '4 512 513R 514 516 711 713'],
    ['a busy manager issues the first certificate late', '5 514 515R 1900 2100 9000 9100'],
    ['a busy manager issues only its repetition late', '5 514 515R 516 2100 9000 9100'],
  ])('ends with the last update if %s', (_, updates) => {
    const states = listStates(updates);
    expect(states.indexOf('RENEWED')).toBe(states.length - 1);
  });

  // Both were recorded while a remaining manager copied the raft log.
  it.each([
    '120 642 17199 17209 17220 17236 17246R 17253 17263 17277 17287 17802 17806',
    '112 621 16228R 16238 16244 16251 16267 16281 16295 16313 16330 16815 16826',
  ])('is pending while writes are stalled, and unknown after the repeated requests: %s', (updates) => {
    const words = updates.split(' ');
    const roleChange = words.findIndex((word) => word.endsWith('R'));
    expect(listStates(updates)).toEqual(
      words.map((_, index) => (index < roleChange ? 'ROLE_PENDING' : 'UNKNOWN')),
    );
  });

  it('does not take the updates of a new session for a renewal', () => {
    expect(listStates('5 513 515 516R 600 620')).not.toContain('RENEWED');
  });

  it('is unknown without events', () => {
    expect(inferRenewal([])).toBe('UNKNOWN');
  });
});
