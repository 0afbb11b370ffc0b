// A global setup of Vitest: starts PostgreSQL for a project that has SKEP_TEST_DATABASE=postgres.
import type { TestProject } from 'vitest/node';
import { startPostgres } from '../../lab/postgres.ts';

declare module 'vitest' {
  interface ProvidedContext {
    postgresUrl?: string;
  }
}

export const setup = async (project: TestProject): Promise<(() => Promise<void>) | undefined> => {
  const { SKEP_TEST_DATABASE } = { ...process.env, ...project.config.env };
  if (SKEP_TEST_DATABASE !== 'postgres') return undefined;
  const postgres = await startPostgres();
  // Setting process.env here would put the other projects of the run on PostgreSQL too.
  project.provide('postgresUrl', postgres.url);
  return postgres.stop;
};
