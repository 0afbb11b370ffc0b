// Tests the journal across crashes: torn writes, corruption, compaction and a full disk.
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Completion } from '../../agent/commands/completion.ts';
import { openJournal } from '../../agent/commands/journal.ts';

let folder: string;
let path: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'skep-journal-'));
  path = join(folder, 'journal.jsonl');
});
afterEach(() => rmSync(folder, { recursive: true }));

const command = { kind: 'UpdateNode', argsHash: 'h', args: { node: 'n' } };
const done: Completion = { outcome: 'DONE', result: { changed: true } };
const day = 24 * 3600 * 1000;
/** Returns the file as earlier versions wrote it, without the padding. */
const readLines = (): Buffer => Buffer.from(readFileSync(path, 'utf8').replace(/\t+$/, ''));

test('restores what was written', () => {
  const first = openJournal({ folder });
  first.accepted('a', command);
  first.accepted('b', command);
  first.started('b');
  first.accepted('c', command);
  first.started('c');
  first.result('c', done);
  first.accepted('d', command);
  first.result('d', done);
  first.confirmed('d');
  const again = openJournal({ folder });
  expect(again.get('a')).toMatchObject({ state: 'accepted' });
  expect(again.interrupted()).toEqual(['b']);
  expect(again.unconfirmed()).toEqual([{ id: 'c', completion: done }]);
  expect(again.get('d')).toEqual({ state: 'result', completion: done, isConfirmed: true });
  expect(again.get('e')).toBeUndefined();
});

test('values of driver options that an earlier version wrote are removed at the start', () => {
  const spec = { TaskTemplate: { LogDriver: { Name: 'splunk', Options: { token: 'hunter2' } } } };
  const line = {
    state: 'accepted',
    id: 'a',
    at: Date.now(),
    kind: 'CreateService',
    argsHash: 'h',
    args: { spec },
  };
  writeFileSync(path, `${JSON.stringify(line)}\n`);
  expect(openJournal({ folder }).get('a')).toMatchObject({ state: 'accepted' });
  expect(readFileSync(path, 'utf8')).toContain('"Options":{"token":"[redacted]"}');
});

test('keeps all earlier entries, at whichever byte the last append was cut', async () => {
  const journal = openJournal({ folder });
  journal.accepted('a', command);
  journal.started('a');
  const whole = readLines();
  journal.result('a', { outcome: 'FAILED', failure: { code: 'NO_LEADER', message: 'żółw 🐢' } });
  const end = readLines();
  await fc.assert(
    fc.property(fc.integer({ min: whole.length, max: end.length - 1 }), (cut) => {
      writeFileSync(path, end.subarray(0, cut));
      const again = openJournal({ folder });
      expect(again.interrupted()).toEqual(['a']);
      again.result('a', done);
      again.close();
      const last = openJournal({ folder });
      expect(last.get('a')?.completion).toEqual(done);
      last.close();
    }),
    { numRuns: 30 },
  );
});

test('keeps the synced entries if a power cut loses a block of later ones', () => {
  const journal = openJournal({ folder });
  journal.accepted('a', command);
  journal.started('a');
  const syncedBytes = readLines().length;
  journal.result('a', done);
  journal.accepted('b', command);
  journal.accepted('c', command);
  journal.close();
  const content = readFileSync(path);
  for (let end = syncedBytes + 1; end <= content.lastIndexOf('\n'); end++) {
    writeFileSync(path, Buffer.from(content).fill('\t', syncedBytes, end));
    const again = openJournal({ folder });
    expect(again.interrupted()).toEqual(['a']);
    again.close();
  }
});

test('works without its compaction, also after an incomplete last line', () => {
  let time = 0;
  const first = openJournal({ folder, now: () => time });
  first.accepted('old', command);
  first.started('interrupted');
  first.close();
  writeFileSync(path, `${readLines()}{"state":"accepted","id":"${'x'.repeat(500)}`);
  mkdirSync(`${path}.new`);
  time = 8 * day;
  const errors: unknown[] = [];
  const second = openJournal({ folder, now: () => time, onCompactionError: (error) => errors.push(error) });
  expect(errors).toHaveLength(1);
  second.started('new');
  second.close();
  expect(openJournal({ folder, now: () => time }).interrupted()).toEqual(['interrupted', 'new']);
});

test('does not ignore corruption before the last line', () => {
  const journal = openJournal({ folder });
  journal.accepted('a', command);
  writeFileSync(path, `${readFileSync(path, 'utf8').replace('accepted', 'acc\u0000pted')}`);
  appendFileSync(path, `${JSON.stringify({ state: 'started', id: 'a', at: 1 })}\n`);
  expect(() => openJournal({ folder })).toThrow('line 1 is damaged');
});

test('removes a result seven days after its confirmation, never earlier', () => {
  let time = 0;
  const journal = openJournal({ folder, now: () => time });
  for (const id of ['confirmed', 'unconfirmed']) {
    journal.accepted(id, command);
    journal.started(id);
    journal.result(id, done);
  }
  journal.confirmed('confirmed');
  journal.accepted('never begun', command);
  journal.accepted('interrupted', command);
  journal.started('interrupted');
  time = 7 * day;
  expect(openJournal({ folder, now: () => time }).get('confirmed')).toBeDefined();
  time += 1;
  const later = openJournal({ folder, now: () => time });
  expect(later.get('confirmed')).toBeUndefined();
  expect(later.get('never begun')).toBeUndefined();
  expect(later.get('unconfirmed')).toBeDefined();
  expect(later.interrupted()).toEqual(['interrupted']);
});

test('compacts a long journal while it is in use', () => {
  let time = 0;
  const journal = openJournal({ folder, now: () => time });
  const large = { ...command, args: 'x'.repeat(100_000) };
  for (let index = 0; index < 45; index++) {
    time = index * day;
    journal.accepted(`c${index}`, large);
    journal.result(`c${index}`, done);
    journal.confirmed(`c${index}`);
  }
  expect(readFileSync(path).length).toBeLessThan(2_000_000);
  expect(openJournal({ folder, now: () => time }).get('c44')).toBeDefined();
});

test('retains the newest ten thousand confirmed commands, and all unconfirmed ones', () => {
  const first = openJournal({ folder });
  first.accepted('open', command);
  first.started('open');
  first.result('open', done);
  const lines = ['accepted', 'started', 'result', 'confirmed'];
  const many = Array.from({ length: 10_100 }, (_, index) =>
    lines.map((state) =>
      JSON.stringify({ state, id: `c${index}`, at: Date.now(), ...command, completion: done }),
    ),
  );
  first.close();
  appendFileSync(path, `${many.flat().join('\n')}\n`);
  const journal = openJournal({ folder });
  expect(journal.get('c99')).toBeUndefined();
  expect(journal.get('c100')).toBeDefined();
  expect(journal.get('c10099')).toBeDefined();
  expect(journal.unconfirmed()).toEqual([{ id: 'open', completion: done }]);
});

test('does not rewrite a journal that has nothing to drop', () => {
  const first = openJournal({ folder });
  first.accepted('a', command);
  first.close();
  const before = statSync(path);
  openJournal({ folder }).close();
  expect(statSync(path).ino).toBe(before.ino);
});

test('a closed journal does not write into another file', () => {
  const journal = openJournal({ folder });
  journal.close();
  expect(() => journal.accepted('a', command)).toThrow('closed');
});
