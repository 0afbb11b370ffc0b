// Bundles the server and the agent for tests that start them inside their own process. Quick when they are there.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { buildAgent } from '../../scripts/build-agent.mjs';
import { buildFingerprint } from '../../scripts/build-inputs.mjs';
import { buildServer } from '../../scripts/build-server.mjs';
import { hashFiles } from '../../scripts/hash-files.mjs';

const stamp = 'dist/.inside-stamp';

/** For vitest, before the first test. The build itself is there: the bundles use its files. */
export const setup = async () => {
  process.chdir(fileURLToPath(new URL('../..', import.meta.url)));
  const build = buildFingerprint();
  const fingerprint = `${build} ${hashFiles(['lab/inside'])}`;
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === fingerprint) return;
  const [server, agent] = await Promise.all([
    // Two copies of SQLite in one process would drop each other's locks (https://www.sqlite.org/howtocorrupt.html, 2.2.1).
    buildServer(build, 'lab/inside/server.ts', 'dist/inside-server.cjs', ['@photostructure/sqlite']),
    buildAgent('lab/inside/agent.ts', 'dist/inside-agent.cjs'),
  ]);
  const files = [
    ...server.filter(({ path }) => /inside-server\.cjs(\.map)?$/.test(path)),
    { path: 'dist/inside-agent.cjs', contents: agent.text },
    { path: 'dist/inside-agent.cjs.map', contents: agent.map },
  ];
  for (const { path, contents } of files) {
    writeFileSync(`${path}.${process.pid}`, contents, typeof contents === 'string' ? 'latin1' : undefined);
    renameSync(`${path}.${process.pid}`, path);
  }
  writeFileSync(stamp, fingerprint);
};
