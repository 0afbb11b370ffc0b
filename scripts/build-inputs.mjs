// What each step of the preparation makes, from what, and where it leaves its stamp.
import { createHash } from 'node:crypto';
import { hashFiles } from './hash-files.mjs';

/** Of `prisma generate`: the version of Prisma is in the lock file. */
export const generateInputs = ['prisma/schema.prisma', 'prisma.config.ts', 'package-lock.json'];
export const generatedFolder = 'prisma/generated';
export const generateStamp = 'prisma/generated/.stamp';

/** Of build.mjs. */
const buildInputs = [
  'server',
  'agent',
  'protocol',
  'shared',
  'stack-file',
  'client',
  'cli',
  'schema.graphql',
  'web/index.html',
  'web/public',
  'web/src',
  'web/vite.config.ts',
  'packages/install',
  'packages/systemd/skep-agent.service',
  'prisma/schema.prisma',
  'prisma/migrations',
  'prisma/requests.txt',
  'scripts/build.mjs',
  'scripts/build-agent.mjs',
  'scripts/build-cli.mjs',
  'scripts/build-web.mjs',
  'scripts/bundle-options.mjs',
  'scripts/generate-documents.mjs',
  'scripts/default-documents.mjs',
  'scripts/build-client.mjs',
  'lab/left-out-of-the-agent.cjs',
  'lab/program-file.mjs',
  'lab/program-loader.cjs',
  'lab/mask-by-words.cjs',
  'lab/warm-agent.cjs',
  'lab/warm-cli.cjs',
  'scripts/build-server.mjs',
  'scripts/explain-sqlite-load.mjs',
  'lab/query-compiler.mjs',
  'lab/server-loader.cjs',
  'lab/warm-server.cjs',
  'package.json',
  'package-lock.json',
];
export const buildStamp = 'dist/.stamp';
/** What the build makes outside of dist/: the documents of GraphQL, typed. */
export const documentFolders = ['cli/generated', 'client/generated', 'web/generated'];

/** Of Prisma's query plans, which the build keeps: they follow from the schema and Prisma's version alone. */
export const plansFingerprint = () =>
  hashFiles(['prisma/schema.prisma', 'prisma/requests.txt', 'package-lock.json']);

/** SHA-256, hex, of what is built and of the Node that its code is compiled for. */
export const buildFingerprint = () =>
  createHash('sha256').update(hashFiles(buildInputs)).update(process.version).digest('hex');
