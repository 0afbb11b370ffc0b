// The limits on the versions of removed stacks, the hiding of inline configs, and the line diff.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { hideConfigContents } from '../../../../../server/features/deploy/versions/hide-configs.ts';
import { applyMigrations } from '../../../../../server/platform/database/apply-migrations.ts';
import { createDatabase } from '../../../../../server/platform/database/database.ts';
import { pruneRemovedSubjects } from '../../../../../server/swarm/versions/prune-removed.ts';
import { emptyContent } from '../../../../../server/swarm/versions/version.ts';
import { createClock } from '../../../../../shared/clock.ts';
import { diffLines } from '../../../../../shared/line-diff.ts';

it('keeps the versions of 100 removed stacks, for 30 days after Skep removed them', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const file = join(dir, 'skep.db');
  await applyMigrations({
    file,
    folder: fileURLToPath(new URL('../../../../../prisma/migrations', import.meta.url)),
  });
  const db = await createDatabase({ file });
  onTestFinished(async () => {
    await db.close();
    rmSync(dir, { recursive: true });
  });
  const add = (rows: [name: string, number: number, cause: string, daysAgo: number][]) =>
    db.write((tx) =>
      tx.version.createMany({
        data: rows.map(([name, number, cause, daysAgo]) => ({
          ...{ clusterId: 'c', kind: 'STACK', outcome: 'SUCCEEDED', operationId: 'o' },
          ...{ actorJson: '{}', imagesJson: '[]', contentSealed: '' },
          ...{ name, number, cause, createdAt: new Date(Date.now() - daysAgo * 86_400_000) },
        })),
      }),
    );
  const prune = async (): Promise<Set<string>> => {
    await pruneRemovedSubjects({ db, clock: createClock() }, 'c', (_, name) => name === 'running');
    return new Set((await db.read.version.findMany()).map(({ name }) => name));
  };
  await add([
    ['running', 1, 'DEPLOY', 400],
    ['expired', 1, 'DEPLOY', 40],
    ['expired', 2, 'REMOVE', 31],
    ['recent', 1, 'REMOVE', 29],
    ['removed-by-docker', 1, 'REMOVE', 90],
    ['removed-by-docker', 2, 'DEPLOY', 80],
  ]);
  expect(await prune()).toEqual(new Set(['running', 'recent', 'removed-by-docker']));
  await add(Array.from({ length: 100 }, (_, index) => [`branch-${index}`, 1, 'REMOVE', 1]));
  expect([...(await prune())].filter((name) => !name.startsWith('branch-'))).toEqual(['running']);
  expect((await prune()).size).toBe(101);
});

describe('the inline content of a config', () => {
  const hide = (content: string) => {
    const source = { files: [{ name: 'a.yml', content }], attachments: [], variables: [], folder: null };
    return hideConfigContents({ ...emptyContent, source }).source?.files[0];
  };

  it.each([
    'configs:\n  a:\n    content: hush\nlast: 1\n',
    'configs:\n  a:\n    content: |\n      hush\n      hush\n\n    name: b\nlast: 1\n',
    'configs: {a: {"\\x63ontent": "hush"}, b: {content: \'hush too\'}}\nlast: 1\n',
    'x-text: &text >-\n  hush\nconfigs: {a: {content: *text}}\nlast: 1\n',
    'x-base: &base {content: hush}\nconfigs:\n  a:\n    <<: *base\nlast: 1\n',
  ])('is hidden in %j', (text) => {
    const file = hide(text);
    expect(file).toMatchObject({ isRedacted: true, content: expect.not.stringContaining('hush') });
    expect(parse(file?.content ?? '')).toMatchObject({ last: 1 });
  });

  it('is not confused with other text', () => {
    const content = 'services: {web: {environment: {content: shown}}} # content\n';
    expect(hide(content)).toMatchObject({ content, isRedacted: false });
  });
});

it('a line diff has exactly the lines of both texts', async () => {
  const lines = fc.array(fc.constantFrom('a', 'b', 'c'));
  await fc.assert(
    fc.property(lines, lines, (old, next) => {
      const diff = diffLines(old.join('\n'), next.join('\n'));
      const without = (kind: string) => diff.filter((line) => line.kind !== kind).map(({ text }) => text);
      expect([without('ADDED'), without('REMOVED')]).toEqual([old, next]);
    }),
  );
  expect(diffLines('a\nb\nc\nd', 'x\nb\nc\ny').filter(({ kind }) => kind === 'SAME')).toHaveLength(2);
});
