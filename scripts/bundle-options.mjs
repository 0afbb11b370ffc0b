// The esbuild options that all Node.js programs share.

/** @typedef {{ path: string, contents: Uint8Array | string }} OutputFile */

/** @satisfies {import('esbuild').BuildOptions} */
export const bundleOptions = {
  bundle: true,
  platform: 'node',
  // Node starts a CommonJS file faster than an ES module, and the `.cjs` paths are public.
  format: 'cjs',
  // The agent runs on Node 20, and the server must be parsed there to say that it needs a newer one.
  target: 'node20',
  sourcemap: true,
  metafile: /** @type {const} */ (true),
  logLevel: 'warning',
  write: /** @type {const} */ (false),
};

export const hashbang = '#!/usr/bin/env node';

/** These settings of ws stop it from searching the folders above a bundle for its optional native addons. */
export const disableWsAddons = {
  'process.env.WS_NO_BUFFER_UTIL': '"1"',
  'process.env.WS_NO_UTF_8_VALIDATE': '"1"',
};
