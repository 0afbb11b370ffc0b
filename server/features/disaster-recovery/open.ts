// Predicts what a failure would cost, plans the way back from a lost cluster, and rebuilds it.

import type { FeatureDeps } from '../deps.ts';
import { openRebuildRecords } from './recovery/rebuild-records.ts';
import { createWhatIf } from './what-if/what-if.ts';

export const openDisasterRecovery = async (deps: FeatureDeps) => ({
  services: { rebuilds: await openRebuildRecords(deps.db), whatIf: createWhatIf(deps) },
});
