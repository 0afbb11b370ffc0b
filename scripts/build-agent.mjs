// Bundles the agent into one file, which hosts download from the server.
import { build } from 'esbuild';
import { bundleOptions, disableWsAddons } from './bundle-options.mjs';
import { listBundledPackages } from './bundled-packages.mjs';
import { createLicenseFiles } from './license-notices.mjs';

/** dockerode needs these for engines over SSH and to build images. They are several times the size of the agent. */
const excludedPackages = [
  'ssh2',
  '@grpc/grpc-js',
  '@grpc/proto-loader',
  'protobufjs',
  'tar-fs',
  '@balena/dockerignore',
];

/** The agent controls Docker on every host, so a new transitive dependency must be reviewed before it is bundled. */
const allowedPackages = [
  '@pinojs/redact',
  'agent-base',
  'atomic-sleep',
  'debug',
  'docker-modem',
  'dockerode',
  'https-proxy-agent',
  'inherits',
  'ms',
  'on-exit-leak-free',
  'pino',
  'pino-std-serializers',
  'proxy-agent-negotiate',
  'quick-format-unescaped',
  'readable-stream',
  'safe-buffer',
  'safe-stable-stringify',
  'sonic-boom',
  'split-ca',
  'string_decoder',
  'thread-stream',
  'util-deprecate',
  'ws',
  'zod',
];

/**
 * @returns {Promise<import('./bundle-options.mjs').OutputFile[]>}
 * @throws Error if the bundle contains a package that is not in `allowedPackages`
 */
export const buildAgent = async (entry = 'agent/main.ts', outfile = 'dist/agent.cjs') => {
  const { outputFiles, metafile } = await build({
    ...bundleOptions,
    entryPoints: [entry],
    outfile,
    minifySyntax: true,
    minifyWhitespace: true,
    define: disableWsAddons,
    alias: Object.fromEntries(excludedPackages.map((name) => [name, './scripts/excluded-package.cjs'])),
  });
  const bundledPackages = listBundledPackages([metafile]).map((folder) =>
    folder.replace(/.*node_modules\//, ''),
  );
  const unexpected = [...new Set(bundledPackages)].filter((name) => !allowedPackages.includes(name));
  if (unexpected.length > 0)
    throw new Error(
      `The agent would contain ${unexpected.sort().join(', ')}. Review each package, then add it to scripts/build-agent.mjs.`,
    );
  return [...outputFiles, ...createLicenseFiles(outfile, [metafile])];
};
