// The command line as one file that starts fast, dist/skep.cjs.
import { build } from 'esbuild';
import { programFile } from '../lab/program-file.mjs';

/** Parts of Node that few commands use, and that take longer to load than a command takes to run. */
const rarelyUsed = /^(node:)?(child_process|crypto|readline)$/;

const whenUsed = {
  name: 'when-used',
  setup(esbuild) {
    esbuild.onResolve({ filter: rarelyUsed }, ({ path, pluginData }) =>
      pluginData === 'itself' ? { path, external: true } : { path, namespace: 'when-used' },
    );
    // As a prototype: esbuild copies the own properties of what is imported, and would load it for that.
    esbuild.onLoad({ filter: /.*/, namespace: 'when-used' }, ({ path }) => ({
      contents: `module.exports = Object.create(new Proxy({}, { get: (_, key) => require(${JSON.stringify(path)})[key] }));`,
      pluginData: 'itself',
    }));
  },
};

/**
 * Bundles `skep`. What a command may not need (the client, tables, progress) is run when it is first used.
 *
 * @returns {Promise<string>}
 */
export async function buildCli(shared) {
  const built = await build({
    ...shared,
    entryPoints: ['cli/main.ts'],
    outfile: 'dist/skep.cjs',
    format: 'cjs',
    // Of GraphQL's package only what prints a document.
    mainFields: ['module', 'main'],
    plugins: [whenUsed],
    minifySyntax: true,
    minifyWhitespace: true,
    sourcemap: false,
    // V8 keeps code only of what has no import() of its own.
    supported: { 'dynamic-import': false },
    define: {
      'process.env.WS_NO_BUFFER_UTIL': '"1"',
      'process.env.WS_NO_UTF_8_VALIDATE': '"1"',
    },
  });
  return Buffer.from(built.outputFiles[0].contents).toString('latin1');
}

/**
 * @param {string} text of `buildCli`
 * @param {Buffer} [code] what V8 compiled of it
 */
export const cliFile = (text, code) => `#!/usr/bin/env node\n${programFile(text, code)}`;
