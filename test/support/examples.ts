// Sets up the programs of docs/examples in a folder, as a reader does.
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Compiles the documents that `relay.config.json` in the folder names. */
export const runRelayCompiler = async (folder: string): Promise<void> => {
  const compiler = join(root, 'node_modules/relay-compiler/cli.js');
  await promisify(execFile)(process.execPath, [compiler], { cwd: folder });
};

/** Copies the examples and the built client package, and links the other packages that they need. */
export const installExamples = async (folder: string): Promise<void> => {
  cpSync(join(root, 'docs/examples'), folder, { recursive: true });
  mkdirSync(join(folder, 'node_modules/@skep'), { recursive: true });
  cpSync(join(root, 'dist/client'), join(folder, 'node_modules/@skep/client'), { recursive: true });
  for (const name of ['@apollo', '@urql', 'graphql-ws', 'relay-runtime', 'rxjs', 'ws'])
    symlinkSync(join(root, 'node_modules', name), join(folder, 'node_modules', name));
  await runRelayCompiler(folder);
};
