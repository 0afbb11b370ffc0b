// One network cut of a pinned PostgreSQL while the server is down. `npm test -- --one-writer` has the other faults.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { engines, enginesLabel } from '../../support/engines.ts';
import { type DatabaseLab, startDatabaseLab } from './lab.ts';
import { describeLab, listDamage, playFault, waitForPins } from './play.ts';
import { controlName } from './services.ts';

/** The first start in a checkout downloads the packages of the image. */
const startTimeoutMs = 600_000;

describe.skipIf(engines.kind !== 'real')(`a network cut of a database’s node (${enginesLabel})`, () => {
  let lab: DatabaseLab;

  beforeAll(async () => {
    // On a busy machine, a database that stops quickly may win the race without a hold.
    lab = await startDatabaseLab({ managers: 1, homeRole: 'worker' }, ['slow']);
  }, startTimeoutMs);
  afterAll(() => lab?.stop());

  it('overlaps the containers of the control, but not those of the pinned database', async () => {
    expect(await waitForPins(lab)).toEqual(['slow']);
    const { overlaps } = await playFault(lab, { kind: 'cut-worker', isServerDown: true, extraMs: 5_000 });
    expect(await listDamage(lab), await describeLab(lab)).toEqual([]);
    expect(overlaps.map(({ service }) => service)).toEqual([controlName]);
  });
});
