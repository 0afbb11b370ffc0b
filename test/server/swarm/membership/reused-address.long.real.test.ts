// Runs the scenario of reused-address.ts on real engines, whose wrong reachability the simulated ones only imitate.
import { describe } from 'vitest';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { testReusedAddress } from './reused-address.ts';

describe.skipIf(engines.kind !== 'real')(`a manager at the address of a dead one, on ${enginesLabel}`, () => {
  testReusedAddress(engines);
});
