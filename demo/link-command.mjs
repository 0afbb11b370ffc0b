// Implements `demo-link`: prints a new sign-in link for the demo's admin. The argument is the path of demo.json.
// `skep-server sign-in-link` would sign in under another name than the examples show.
import { readFileSync } from 'node:fs';
import { createRequester } from '../lab/client.ts';

try {
  const { url, adminKey } = JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8'));
  const request = createRequester(() => url, adminKey);
  const { createSignInLink } = await request('mutation { createSignInLink(input: {}) { link } }');
  console.log(createSignInLink.link);
} catch (error) {
  const isStopped = Object(error).code === 'ENOENT' || Object(error).cause?.code === 'ECONNREFUSED';
  console.error(isStopped ? 'The demo is not running. Start it with: npm run demo' : String(error));
  process.exitCode = 1;
}
