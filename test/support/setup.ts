// Runs before each test file.
import * as fc from 'fast-check';
import { inject } from 'vitest';
import { testSeed } from './random.ts';

fc.configureGlobal({ seed: testSeed });

const postgresUrl = inject('postgresUrl');
if (postgresUrl !== undefined) process.env.SKEP_TEST_POSTGRES = postgresUrl;
