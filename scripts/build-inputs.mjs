// The inputs and outputs of code generation and of the build. A stamp file holds the hash of the last run's inputs.
import { hashFiles } from './hash-files.mjs';

/** The inputs of `prisma generate`. The lock file stands for the version of Prisma. */
export const generateInputs = ['prisma/schema.prisma', 'prisma.config.ts', 'package-lock.json'];
export const generatedFolder = 'prisma/generated';
export const generateStamp = 'prisma/generated/.stamp';

const buildInputs = [
  'server',
  'agent',
  'protocol',
  'shared',
  'stack-file',
  'client',
  'docs/examples/dashboard',
  'cli',
  'schema.graphql',
  'test/fixtures/releases',
  'web/index.html',
  'web/public',
  'web/src',
  'web/vite.config.ts',
  'packages/install',
  'packages/systemd',
  'prisma/schema.prisma',
  'prisma/migrations',
  'scripts',
  'package.json',
  'package-lock.json',
];
export const buildStamp = 'dist/.stamp';
/** The typed GraphQL documents, which the build writes outside of dist/. */
export const documentFolders = ['cli/generated', 'client/generated', 'shared/generated', 'web/generated'];

export const hashBuildInputs = () => hashFiles(buildInputs);
