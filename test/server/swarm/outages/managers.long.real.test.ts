// The outages of managers on real engines, which Docker reports late or never as Down.
import { afterAll, beforeAll, describe, it } from 'vitest';
import { findRealEngineBlocker } from '../../../../lab/machines.ts';
import { engines } from '../../../support/engines.ts';
import { checkLeaderOutage, checkQuorumLoss, type OutageLab, startOutageLab } from './outage-lab.ts';

describe.runIf(findRealEngineBlocker() === null)('the outages of managers, on real engines', () => {
  let lab: OutageLab;

  beforeAll(async () => {
    const version = engines.kind === 'real' ? engines.version : '20.10';
    lab = await startOutageLab({
      engines: { kind: 'real', version },
      hosts: 3,
      managers: 3,
      processes: 'server',
    });
  }, 300_000);
  afterAll(() => lab?.system.stop());

  it(
    'a stopped leader has an outage, and its election causes no other',
    () => checkLeaderOutage(lab),
    300_000,
  );

  it('two stopped managers have outages before the quorum is back', () => checkQuorumLoss(lab), 400_000);
});
