// The progress of a deployment has the total of its plan from its first report on.
import { expect, it } from 'vitest';
import { createProgressAggregator } from '../../../../../server/swarm/services/rollout/progress-aggregator.ts';

it('counts the services that have not reported yet', () => {
  const reports: string[] = [];
  const planned = new Map(Object.entries({ web: 1, api: 3 }));
  const report = createProgressAggregator((done, total) => reports.push(`${done} of ${total}`), planned);
  report('web', 0, 1);
  report('api', 1, 3);
  report('web', 1, 1);
  expect(reports).toEqual(['0 of 4', '1 of 4', '2 of 4']);
});
