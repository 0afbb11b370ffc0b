// Starts the download of the stable engine and exits, so that the download overlaps `npm ci` and the build.
// It is plain JavaScript because it runs before any package is installed. `prepareEngine` waits for the same lock
// later, and reports the reason if the download fails.
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const here = fileURLToPath(new URL('.', import.meta.url));
const { stable, suites } = JSON.parse(readFileSync(join(here, 'suites.json'), 'utf8'));
const dir = resolve(process.env.SKEP_LAB_DIR || join(here, '../../.lab'));

const mayUseEngine = process.platform === 'linux' && process.getuid?.() === 0 && !process.env.SKEP_ENGINES;
if (mayUseEngine && !existsSync(join(dir, 'roots', stable))) {
  // A container often forbids these namespaces even to root; `unshare` then fails and nothing is downloaded.
  const script = 'unshare --mount --net true && exec sh "$@"';
  const args = [join(here, 'build-root.sh'), dir, stable, suites[stable]];
  spawn('sh', ['-c', script, 'prefetch', ...args], { stdio: 'ignore' }).unref();
}
