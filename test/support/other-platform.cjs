// Preloaded into a process on Linux, to imitate the platform that TEST_PLATFORM names. It takes away what Skep must
// not rely on there: /proc, /sys and abstract sockets. This is no substitute for a run on that platform.
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');
const { Server } = require('node:net');

/** @param {unknown} path */
const hidePath = (path) =>
  typeof path === 'string' && /^\/(proc|sys)(\/|$)/.test(path) ? `/nonexistent${path}` : path;
const fileFunctions = ['access', 'exists', 'open', 'readdir', 'readFile', 'readlink', 'stat', 'statfs'];
/** @type {Record<string, any>[]} */
const modules = [fs, fs.promises];
for (const functions of modules)
  for (const name of fileFunctions.flatMap((base) => [base, `${base}Sync`])) {
    const original = functions[name];
    if (original)
      functions[name] = Object.defineProperties(
        (/** @type {unknown[]} */ ...[path, ...args]) => original(hidePath(path), ...args),
        Object.getOwnPropertyDescriptors(original),
      );
  }
syncBuiltinESMExports();

const { listen } = Server.prototype;
Server.prototype.listen = function (/** @type {any[]} */ ...args) {
  if (!String(args[0]?.path ?? args[0]).startsWith('\0')) return Reflect.apply(listen, this, args);
  process.nextTick(() => this.emit('error', Object.assign(new Error('listen EINVAL'), { code: 'EINVAL' })));
  return this;
};

// esbuild and SQLite choose their binaries by the platform, and must get those of Linux.
if (!process.argv[1]?.endsWith('server.cjs')) {
  process.env.ESBUILD_BINARY_PATH ??= require.resolve(`@esbuild/linux-${process.arch}/bin/esbuild`);
  Object.defineProperty(process, 'platform', { value: process.env.TEST_PLATFORM });
}
