// Builds the commands that the user can paste into another terminal: Skep's programs, and calls of the same API
// with curl.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { writeContexts } from '../cli/contexts.ts';
import type { DemoSystem } from './system.ts';

/** Quotes a string so that a shell treats it as one word. */
const quote = (word: string): string =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;

/**
 * @param keyFile the path of demo.json. The command reads the key from it, so that the key stays out of the
 * shell history.
 */
const formatCurlCommand = (url: string, keyFile: string, document: string, accept: string | null): string => {
  const readKey = `node -p ${quote(`JSON.parse(require("fs").readFileSync(${JSON.stringify(keyFile)})).adminKey`)}`;
  return [
    accept === null ? 'curl -sS' : 'curl -sSN',
    url,
    `-H "authorization: Bearer $(${readKey})"`,
    "-H 'content-type: application/json'",
    ...(accept === null ? [] : [`-H ${quote(`accept: ${accept}`)}`]),
    `-d ${quote(JSON.stringify({ query: document }))}`,
  ].join(' ');
};

/** A command to paste, with a description of what it does. */
export type DemoCommand = { description: string; command: string };

/**
 * Returns four commands that work without editing and can be repeated.
 * @param cluster null if the demo is idle and has not created a swarm.
 * @param cursor the position at which the subscription starts.
 */
export const createDemoCommands = (
  { url, hosts }: DemoSystem,
  keyFile: string,
  cluster: string | null,
  cursor: string,
): DemoCommand[] => {
  const literal = JSON.stringify;
  const [first] = hosts;
  const name = first?.machine.hostname ?? '';
  const documents =
    cluster === null
      ? [
          ['A query', '{ hosts { edges { node { id name status swarm { localState } } } } }'],
          [
            'A mutation: create a swarm',
            `mutation { initCluster(input: { host: ${literal(first?.id)}, advertiseAddr: ${literal(first?.machine.address)}, reason: "pasted" }) { state failure { code message } } }`,
          ],
          [
            'A subscription: shows past and new changes until Ctrl-C',
            `subscription { hostChanged(after: ${literal(cursor)}) { cursor kind name status changes { path new } } }`,
          ],
        ]
      : [
          [
            'A query',
            '{ nodes { edges { node { hostname role availability status { state } managerStatus { leader } } } } }',
          ],
          [
            'A mutation',
            `mutation { updateNodeLabels(input: { cluster: ${literal(cluster)}, nodes: [${literal(name)}], set: [{ key: "pasted", value: "yes" }], reason: "pasted" }) { state failure { code message } } }`,
          ],
          [
            'A subscription: shows past and new changes until Ctrl-C',
            `subscription { nodeChanged(after: ${literal(cursor)}) { cursor kind node { hostname } changes { path old new } } }`,
          ],
        ];
  const signInLinkExample = [
    'Create another sign-in link for the console',
    'mutation { createSignInLink(input: { reason: "pasted" }) { link expiresAt } }',
  ];
  return [...documents, signInLinkExample].map(([description = '', document = ''], index) => ({
    description,
    command: formatCurlCommand(url, keyFile, document, index === 2 ? 'text/event-stream' : null),
  }));
};

const checkout = resolve(import.meta.dirname, '..');

/** In the user's shell, these variables would take precedence over the demo's context. */
const contextOverrides = [
  'SKEP_SERVER',
  'SKEP_SERVER_PIN',
  'SKEP_KEY',
  'SKEP_KEY_FILE',
  'SKEP_CONTEXT',
  'SKEP_CLUSTER',
];

/**
 * Writes the commands `skep`, `skep-server`, `demo-power` and `demo-link` for this demo. This `skep` has its own
 * context, so it asks before a risky change as an installed `skep` does, and the user's contexts are not read or changed.
 * @param dir the demo's data folder.
 * @param cluster the default cluster. With --keep, the server also has the clusters of earlier demos.
 * @returns the shell command that puts them on the PATH.
 */
export const writeCommandScripts = ({
  url,
  adminKey,
  dir,
  cluster,
  powerSocket,
  demoJsonPath,
}: {
  url: string;
  adminKey: string;
  dir: string;
  cluster: string | null;
  powerSocket: string;
  demoJsonPath: string;
}): string => {
  const binDir = join(dir, 'bin');
  mkdirSync(binDir, { recursive: true });
  const writeScript = (
    name: string,
    env: Record<string, string>,
    program: string,
    ...args: string[]
  ): void => {
    const exports = Object.entries(env).map(([key, value]) => `export ${key}=${quote(value)}\n`);
    const command = [process.execPath, join(checkout, program), ...args].map(quote).join(' ');
    const script = `#!/bin/sh\nunset ${contextOverrides.join(' ')}\n${exports.join('')}exec ${command} "$@"\n`;
    writeFileSync(join(binDir, name), script, { mode: 0o755 });
  };
  const cliEnv = { XDG_CONFIG_HOME: join(dir, 'config') };
  writeContexts(cliEnv, {
    current: 'demo',
    contexts: { demo: { server: url, key: adminKey, cluster, on: null, confirm: true } },
  });
  writeScript('skep', cliEnv, 'dist/skep-launcher.cjs');
  writeScript('skep-server', { SKEP_DATA_DIR: join(dir, 'data') }, 'dist/server.cjs');
  writeScript('demo-power', {}, 'demo/power-command.mjs', powerSocket);
  writeScript('demo-link', {}, 'demo/link-command.mjs', demoJsonPath);
  return `export PATH=${quote(binDir)}:"$PATH"`;
};
