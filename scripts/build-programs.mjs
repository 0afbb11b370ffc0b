// Bundles the server, the audit verifier, the agent and the CLI into dist/.
import { fileURLToPath } from 'node:url';
import { buildAgent } from './build-agent.mjs';
import { buildCli, removeStaleCliChunks } from './build-cli.mjs';
import { buildAuditVerifier, buildServer } from './build-server.mjs';
import { writeFilesAtomically } from './write-files.mjs';

/**
 * `generateDocuments` must have run first.
 * @returns {Promise<void>}
 */
export const buildPrograms = async () => {
  const bundles = await Promise.all([buildServer(), buildAuditVerifier(), buildAgent(), buildCli()]);
  writeFilesAtomically(bundles.flat());
  removeStaleCliChunks(bundles.flat());
};

if (process.argv[1] === fileURLToPath(import.meta.url)) await buildPrograms();
