// A sample of round-trip.long.real.test.ts.
import { testDockerRoundTrip } from '../../../../support/docker-round-trip.ts';
import { stackFixtures } from '../../../../support/stack-fixtures.ts';

testDockerRoundTrip(
  stackFixtures.filter(({ name }) => ['elk-logging', 'refused-sock-shop'].includes(name)),
  'lab host',
);
