// Runs the scenario of reused-address.ts on simulated engines.
import { describe } from 'vitest';
import { testReusedAddress } from './reused-address.ts';

describe('a manager at the address of a dead one, on simulated engines', () => {
  testReusedAddress({ kind: 'simulated', version: '28.5', speed: 10 });
});
