// Bundles the server and the agent for tests that start them inside their own process.
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { buildAgent } from '../../scripts/build-agent.mjs';
import { generateStamp, hashBuildInputs } from '../../scripts/build-inputs.mjs';
import { buildServer } from '../../scripts/build-server.mjs';
import { hashFiles, readStamp } from '../../scripts/hash-files.mjs';
import { writeFilesAtomically } from '../../scripts/write-files.mjs';

const stamp = 'dist/.inside-stamp';

/** Vitest's global setup. It needs a finished build, because the bundles load files from dist/. */
export const setup = async () => {
  process.chdir(fileURLToPath(new URL('../..', import.meta.url)));
  const inputHash = `${hashBuildInputs()} ${readStamp(generateStamp)} ${hashFiles(['lab/inside'])}`;
  if (readStamp(stamp) === inputHash) return;
  const bundles = await Promise.all([
    buildServer('lab/inside/server.ts', 'dist/inside-server.cjs'),
    buildAgent('lab/inside/agent.ts', 'dist/inside-agent.cjs'),
  ]);
  writeFilesAtomically(bundles.flat());
  writeFileSync(stamp, inputHash);
};
