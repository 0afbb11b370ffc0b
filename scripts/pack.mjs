// `npm run pack`: packs the build as npm packages in dist/npm, or in the folder of `--to FOLDER`.
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { cliChunkFolder } from './build-cli.mjs';
import { queryCompilers } from './build-server.mjs';
import { hashbang } from './bundle-options.mjs';
import { agentAndClientNodeRange } from './node-versions.mjs';
import { npmCommand } from './npm.mjs';
import { toSbomPath } from './sbom.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const { version, license, engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

/**
 * @typedef {object} ProgramPackage
 * @property {string} folder the folder in packages/npm that has the README
 * @property {string} bin the executable, in dist/
 * @property {string[]} files other files in dist/
 * @property {string[]} notices the files in dist/ with the licences of the bundled libraries
 * @property {{ name: string, description: string, os?: string[], engines?: { node: string } }} manifest fields of package.json
 */

/** @type {ProgramPackage[]} */
const programs = [
  {
    folder: 'skep-server',
    bin: 'server.cjs',
    files: [
      ...Object.values(queryCompilers),
      'verify-audit.mjs',
      'migrations',
      'web',
      'schema.graphql',
      'agent.cjs',
      'install-agent.sh',
      'install-node.sh',
      'skep-agent.service',
    ],
    notices: [
      'licenses/server.cjs.md',
      'licenses/verify-audit.mjs.md',
      'licenses/agent.cjs.md',
      'web/licenses.md',
      'web/inter-license.txt',
    ],
    manifest: {
      name: 'skep-server',
      description: 'The server of Skep, a GraphQL control plane for Docker Swarm.',
    },
  },
  {
    folder: 'skep-agent',
    bin: 'agent.cjs',
    files: [],
    notices: ['licenses/agent.cjs.md'],
    manifest: {
      name: 'skep-agent',
      description: 'The agent of Skep, a GraphQL control plane for Docker Swarm: one on each host.',
      os: ['linux'],
      engines: { node: agentAndClientNodeRange },
    },
  },
  {
    folder: 'skep',
    bin: 'skep-launcher.cjs',
    files: ['skep.cjs', cliChunkFolder],
    notices: ['licenses/skep.cjs.md'],
    manifest: {
      name: 'skep',
      description: 'The command line of Skep, a GraphQL control plane for Docker Swarm.',
    },
  },
];

/** The build writes a package.json for these, so only the common fields are added. */
const libraries = [{ folder: 'client', from: 'client', notices: ['licenses/client.md'] }];

const { GITHUB_SERVER_URL: gitServer, GITHUB_REPOSITORY: gitRepository } = process.env;
const commonFields = {
  version,
  license,
  keywords: ['docker', 'swarm', 'graphql', 'skep'],
  // npm's provenance requires the repository whose workflow built the package.
  repository: gitRepository && { type: 'git', url: `git+${gitServer}/${gitRepository}.git` },
};

/** @type {(path: string, value: unknown) => void} */
const writeJson = (path, value) => writeFileSync(path, `${JSON.stringify(value, null, 2)}\n`);

/** @param {string} path */
const requireBuilt = (path) => {
  if (existsSync(path)) return path;
  throw new Error(`pack: ${path} is missing: npm run build makes it`);
};

const noticesFile = 'THIRD-PARTY-NOTICES.md';
const sbomFile = 'sbom.cdx.json';

/** @type {(packageName: string, target: string) => void} */
const addSbom = (packageName, target) =>
  cpSync(requireBuilt(join(root, 'dist', toSbomPath(packageName))), join(target, sbomFile));

/** @type {(folder: string, notices: string[], target: string) => void} */
const addReadmeAndLicenses = (folder, notices, target) => {
  cpSync(join(root, 'packages/npm', folder, 'README.md'), join(target, 'README.md'));
  cpSync(join(root, 'LICENSE'), join(target, 'LICENSE'));
  const texts = notices.map((name) => readFileSync(requireBuilt(join(root, 'dist', name)), 'utf8'));
  writeFileSync(join(target, noticesFile), ['# Licences of bundled libraries\n', ...texts].join('\n'));
};

/** @type {(program: ProgramPackage, target: string) => void} */
const stageProgram = ({ folder, bin, files, notices, manifest }, target) => {
  mkdirSync(target);
  const program = readFileSync(requireBuilt(join(root, 'dist', bin)), 'utf8');
  writeFileSync(join(target, bin), program.startsWith('#!') ? program : `${hashbang}\n${program}`, 'utf8');
  chmodSync(join(target, bin), 0o755);
  for (const name of files) {
    mkdirSync(dirname(join(target, name)), { recursive: true });
    cpSync(requireBuilt(join(root, 'dist', name)), join(target, name), { recursive: true });
  }
  const unit = `${folder}.service`;
  const hasUnit = existsSync(join(root, 'packages/systemd', unit));
  if (hasUnit) cpSync(join(root, 'packages/systemd', unit), join(target, unit));
  addReadmeAndLicenses(folder, notices, target);
  addSbom(manifest.name, target);
  writeJson(join(target, 'package.json'), {
    ...manifest,
    ...commonFields,
    engines: manifest.engines ?? engines,
    bin: { [manifest.name]: bin },
    files: [bin, noticesFile, sbomFile, ...files, ...(hasUnit ? [unit] : [])],
  });
};

/** @type {(library: { folder: string, from: string, notices: string[] }, target: string) => void} */
const stageLibrary = ({ folder, from, notices }, target) => {
  cpSync(requireBuilt(join(root, 'dist', from)), target, { recursive: true });
  addReadmeAndLicenses(folder, notices, target);
  const path = join(target, 'package.json');
  const manifest = JSON.parse(readFileSync(requireBuilt(path), 'utf8'));
  addSbom(manifest.name, target);
  writeJson(path, { ...manifest, ...commonFields });
};

/** @type {(folder: string, destination: string) => void} */
const pack = (folder, destination) => {
  const [program, ...npmArgs] = npmCommand;
  const { status, stdout, stderr } = spawnSync(
    program,
    [...npmArgs, 'pack', '--json', '--ignore-scripts', '--pack-destination', destination],
    { cwd: folder, encoding: 'utf8' },
  );
  if (status !== 0) throw new Error(`pack: npm pack failed in ${folder}: ${stderr}`);
  // npm 12 prints an object by package name, and earlier versions print an array.
  const [{ filename, size, unpackedSize }] = Object.values(JSON.parse(stdout));
  console.log(
    `pack: ${filename}, ${(size / 1e6).toFixed(2)} MB, ${(unpackedSize / 1e6).toFixed(2)} MB unpacked`,
  );
};

/**
 * Matches any version of our packages. Other files in the output folder belong to the user.
 *
 * @param {string} name
 */
const isSkepTarball = (name) => /^skep(-server|-agent|-client)?-\d[^/]*\.tgz$/.test(name);

const { values } = parseArgs({ options: { to: { type: 'string', default: join(root, 'dist/npm') } } });
const outputFolder = resolve(values.to);
const stagingFolder = mkdtempSync(join(tmpdir(), 'skep-pack-'));
try {
  for (const program of programs) stageProgram(program, join(stagingFolder, program.folder));
  for (const library of libraries) stageLibrary(library, join(stagingFolder, library.folder));
  const tarballs = join(stagingFolder, 'tarballs');
  mkdirSync(tarballs);
  for (const { folder } of [...programs, ...libraries]) pack(join(stagingFolder, folder), tarballs);
  mkdirSync(outputFolder, { recursive: true });
  for (const name of readdirSync(outputFolder).filter(isSkepTarball)) rmSync(join(outputFolder, name));
  for (const name of readdirSync(tarballs)) cpSync(join(tarballs, name), join(outputFolder, name));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
} finally {
  rmSync(stagingFolder, { recursive: true, force: true });
}
