// Builds the client package in dist/client: ES modules that depend only on ws, their types, schema.graphql
// and the example dashboard.
import { execFile } from 'node:child_process';
import { copyFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { readPackage } from './bundled-packages.mjs';
import { createLicenseFiles } from './license-notices.mjs';
import { agentAndClientNodeRange } from './node-versions.mjs';
import { writeFilesAtomically } from './write-files.mjs';

const run = promisify(execFile);
const outputFolder = 'dist/client';
const { version, license } = JSON.parse(readFileSync('package.json', 'utf8'));

/** @param {string} name */
const toExport = (name) => ({ types: `./${name}.d.ts`, default: `./${name}.js` });
const manifest = {
  name: '@skep/client',
  version,
  description: 'A typed client of Skep, a GraphQL control plane for Docker Swarm.',
  license,
  type: 'module',
  sideEffects: false,
  engines: { node: agentAndClientNodeRange },
  exports: {
    '.': toExport('client'),
    './documents': toExport('documents'),
    './config': toExport('config'),
    './schema.graphql': './schema.graphql',
    './package.json': './package.json',
  },
  // Node 20 has no global WebSocket.
  dependencies: { ws: readPackage('node_modules/ws').version },
};

/** Copies only the declarations that the public entry points import. */
const buildTypes = async () => {
  const temporary = mkdtempSync(join(tmpdir(), 'skep-client-types-'));
  await run(process.execPath, ['node_modules/typescript/bin/tsc', '-p', 'client', '--outDir', temporary]);
  const copied = new Set();
  /** @param {string} name */
  const copyDeclaration = (name) => {
    if (copied.has(name)) return;
    copied.add(name);
    const text = readFileSync(join(temporary, `${name}.d.ts`), 'utf8').replace(
      /(from '\.[^']*)\.ts'/g,
      "$1.js'",
    );
    mkdirSync(dirname(join(outputFolder, name)), { recursive: true });
    writeFileSync(join(outputFolder, `${name}.d.ts`), text);
    for (const [, path = ''] of text.matchAll(/from '(\.[^']*)\.js'/g))
      copyDeclaration(join(dirname(name), path));
  };
  copyDeclaration('client');
  copyDeclaration('config');
  copyDeclaration('generated/documents');
  rmSync(temporary, { recursive: true });
};

/** The folder has its own copy of the client, so that it runs wherever it is copied to. */
const copyDashboard = () => {
  const folder = join(outputFolder, 'dashboard');
  cpSync('docs/examples/dashboard', folder, { recursive: true });
  copyFileSync(join(outputFolder, 'client.js'), join(folder, 'client.js'));
};

/** `generateDocuments` must have run first. */
export const buildClient = async () => {
  const { metafile } = await build({
    entryPoints: {
      client: 'client/client.ts',
      config: 'client/config.ts',
      documents: 'client/generated/documents.ts',
    },
    outdir: outputFolder,
    bundle: true,
    platform: 'neutral',
    mainFields: ['module', 'main'],
    format: 'esm',
    target: 'es2022',
    external: ['ws'],
    metafile: true,
    logLevel: 'warning',
  });
  writeFilesAtomically(createLicenseFiles(outputFolder, [metafile]));
  await buildTypes();
  copyDashboard();
  writeFileSync(join(outputFolder, 'documents.d.ts'), "export * from './generated/documents.js';\n");
  copyFileSync('schema.graphql', join(outputFolder, 'schema.graphql'));
  writeFileSync(join(outputFolder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
};
