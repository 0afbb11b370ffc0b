// Runs `npm run dev` in a copy of the checkout, and edits its sources as a contributor does.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createRequester } from '../../lab/client.ts';
import { reservePort } from '../../lab/processes.ts';
import { until } from '../support/until.ts';

const checkout = resolve(import.meta.dirname, '../..');
const notCopied =
  /^(?:\.git|\.lab|data|test\/(?!fixtures)[^/]+|bench|packages\/manual|dist\/inside-.*)$|node_modules|\.map$/;

/** @returns false if the process group has no process left. */
const signalGroup = ({ pid }: ChildProcess, signal: NodeJS.Signals | 0): boolean => {
  try {
    return pid !== undefined && process.kill(-pid, signal);
  } catch {
    return false;
  }
};

it('shows saved changes, survives errors, keeps its data, and ends all processes on Ctrl-C', {
  timeout: 400_000,
}, async () => {
  const copy = mkdtempSync(join(tmpdir(), 'skep-dev-'));
  cpSync(checkout, copy, { recursive: true, filter: (path) => !notCopied.test(relative(checkout, path)) });
  symlinkSync(join(checkout, 'node_modules'), join(copy, 'node_modules'));
  const args = ['run', 'dev', '--', '--hosts', '1', '--port', String(await reservePort())];
  const dev = spawn('npm', args, { cwd: copy, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  onTestFinished(() => {
    signalGroup(dev, 'SIGKILL');
    rmSync(copy, { recursive: true, force: true, maxRetries: 5 });
  });
  let output = '';
  for (const stream of [dev.stdout, dev.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  const waitForOutput = (text: string): Promise<boolean> =>
    until(
      () => output.includes(text) || dev.exitCode !== null,
      `npm run dev prints "${text}"`,
      240_000,
    ).finally(() => expect(output).toContain(text));
  /** Many editors save a file by replacing it. */
  const save = (path: string, text: string): void => {
    output = '';
    writeFileSync(join(copy, `${path}~`), text);
    renameSync(join(copy, `${path}~`), join(copy, path));
  };

  await waitForOutput('Ready.');
  const origin = /^ +(http:\S+)\/#ticket=/m.exec(output)?.[1];
  const { adminKey } = JSON.parse(readFileSync(join(copy, 'data/demo.json'), 'utf8'));
  const graphql = createRequester(() => `${origin}/graphql`, adminKey);
  const stateQuery = '{ clusters { id name } nodeHistory { edges { node { at summary } } } }';
  const state = await graphql(stateQuery);

  const schemaFile = 'server/audit/schema/queries.ts';
  const source = readFileSync(join(copy, schemaFile), 'utf8');
  const resolverBody = 'events.head()';
  expect(source).toContain(resolverBody);
  const changeResolver = (value: string): string => source.replace(resolverBody, `'${value}'`);
  save(schemaFile, changeResolver('hello'));
  await waitForOutput('server: restarted');
  expect(await graphql('{ eventCursor }')).toEqual({ eventCursor: 'hello' });

  save(schemaFile, `${source}\nconst = ;`);
  await waitForOutput('the build failed');
  expect(await graphql('{ eventCursor }')).toEqual({ eventCursor: 'hello' });
  save(schemaFile, `${source}\nthrow new Error('a mistake at the start');`);
  await waitForOutput('the start failed');
  expect(output).toContain('a mistake at the start');

  save(schemaFile, changeResolver('hello again'));
  await waitForOutput('server: restarted');
  expect(await graphql('{ eventCursor }')).toEqual({ eventCursor: 'hello again' });
  expect(await graphql(stateQuery)).toEqual(state);

  const fetchText = async (path: string): Promise<string> => (await fetch(`${origin}${path}`)).text();
  expect(await fetchText('/')).toContain('/@vite/client');
  const page = await fetchText('/src/app.tsx');
  expect(page).toContain('import.meta.hot');
  save('web/src/app.tsx', `${readFileSync(join(copy, 'web/src/app.tsx'), 'utf8')}\nconsole.log('edited');`);
  await until(async () => (await fetchText('/src/app.tsx')).includes('edited'), 'Vite serves the change');

  const exited = once(dev, 'exit');
  signalGroup(dev, 'SIGINT');
  await exited;
  await until(() => !signalGroup(dev, 0), 'no process is left');
  expect(output).toContain('\nstopped\n');
});
