// `npm run build`: bundles the server, the agent, the CLI, the console and the client package into dist/.
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildClient } from './build-client.mjs';
import { buildStamp, hashBuildInputs } from './build-inputs.mjs';
import { buildPrograms } from './build-programs.mjs';
import { buildWeb } from './build-web.mjs';
import { generateDocuments } from './generate-documents.mjs';
import { createSbomFiles } from './sbom.mjs';
import { writeFilesAtomically } from './write-files.mjs';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));

// The hash is taken first, so that an edit during the build marks the result as stale.
const inputHash = hashBuildInputs();
rmSync(buildStamp, { force: true });

await generateDocuments();
await buildPrograms();
writeFilesAtomically([
  { path: 'dist/schema.graphql', contents: readFileSync('schema.graphql') },
  // The server serves these files to hosts that install an agent.
  { path: 'dist/install-agent.sh', contents: readFileSync('packages/install/agent.sh') },
  { path: 'dist/install-node.sh', contents: readFileSync('packages/install/node.sh') },
  { path: 'dist/skep-agent.service', contents: readFileSync('packages/systemd/skep-agent.service') },
  // `skep-server install` writes this file.
  { path: 'dist/skep-server.service', contents: readFileSync('packages/systemd/skep-server.service') },
]);
await buildWeb();
await buildClient();
writeFilesAtomically(createSbomFiles());

cpSync('prisma/migrations', 'dist/migrations', { recursive: true });
const migrations = new Set(readdirSync('prisma/migrations'));
for (const name of readdirSync('dist/migrations'))
  if (!migrations.has(name)) rmSync(join('dist/migrations', name), { recursive: true });

writeFileSync(buildStamp, inputHash);
