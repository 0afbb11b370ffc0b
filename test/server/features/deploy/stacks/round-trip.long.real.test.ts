// Every stack fixture, deployed by docker and by Skep on a real engine.
import { spawnSync } from 'node:child_process';
import { describe } from 'vitest';
import { testDockerRoundTrip } from '../../../../support/docker-round-trip.ts';
import { stackFixtures } from '../../../../support/stack-fixtures.ts';

// The fixtures use version 3.13 of the format, which older docker CLIs refuse.
const { stdout } = spawnSync('docker', ['--version'], { encoding: 'utf8' });
const cliVersion = Number(/\d+/.exec(stdout ?? '')?.[0] ?? 0);

describe.skipIf(cliVersion < 28)('with docker 28 or later in the PATH', () =>
  testDockerRoundTrip(stackFixtures, 'this machine'),
);
