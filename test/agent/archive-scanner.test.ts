// Checks the agent's reading of tar archives against those of GNU tar.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test as baseTest, beforeAll, expect } from 'vitest';
import { createArchiveScanner } from '../../agent/volumes/archive-scanner.ts';
import { needsLinux } from '../support/linux.ts';

const test = baseTest.skipIf(needsLinux('GNU tar, and file names that are not UTF-8'));

const tree = `
echo rows > file; ln file hard; ln -s file link; mkdir folder
echo a > "$(printf '%0120d\\344' 0)"`;

/** @param options those of tar, which replace the defaults. */
const pack = (change = ':', options = ''): Buffer => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-tar-'));
  const tar = `tar -c --format=pax --sort=name --mtime=@1000 --owner=a:1 --group=a:1 --blocking-factor=1 ${options} v`;
  try {
    return execFileSync('sh', ['-ec', `mkdir v; cd v; ${tree}\n${change}; cd ..; ${tar}`], { cwd: folder });
  } finally {
    rmSync(folder, { recursive: true });
  }
};

const scan = (archive: Buffer, chunkSize = archive.length) => {
  const scanner = createArchiveScanner({ withDigest: true });
  for (let start = 0; start < archive.length; start += chunkSize)
    scanner.write(archive.subarray(start, start + chunkSize));
  return scanner.finish();
};

let archive: Buffer;
let summary: ReturnType<typeof scan>;
beforeAll(() => {
  archive = pack();
  summary = scan(archive);
});

test('counts sizes as Docker does, however the archive is split', () => {
  expect(summary).toMatchObject({ bytes: 5 + 4 + 2, entries: 6 });
  for (const chunkSize of [1, 511, 513]) expect(scan(archive, chunkSize)).toEqual(summary);
});

test('ignores the names of owners and fractions of seconds', () => {
  expect(scan(pack(':', '--owner=b:1 --group=b:1 --mtime=@1000.5'))).toEqual(summary);
});

test.each([
  ['contents', 'echo ROWS > file', ''],
  ['a mode', 'chmod +t folder', ''],
  ['an owner', ':', '--owner=a:4000000'],
  ['a group', ':', '--group=a:2'],
  ['a time', ':', '--mtime=@1001'],
  ['the target of a link', 'ln -sf hard link', ''],
  ['a hard link', 'rm hard; cp file hard', ''],
  ['a byte of a long name that is not UTF-8', `mv 0* "$(printf '%0120d\\366' 0)"`, ''],
  ['capabilities', ':', '--pax-option=SCHILY.xattr.security.capability:=x'],
])('the digest covers %s', (_, change, options) => {
  expect(scan(pack(change, options)).digest).not.toBe(summary.digest);
});

test('refuses an archive that is cut anywhere', () => {
  for (let length = 0; length < archive.length; length += 256)
    expect(() => scan(archive.subarray(0, length), 512), String(length)).toThrow('its archive ends early');
});

test('refuses a damaged header, entries outside the volume, and data after the end', () => {
  expect(() => scan(Buffer.from(archive).fill('x', 5, 6))).toThrow('has a damaged header');
  for (const path of ['etc/file', 'v/../file'])
    expect(() => scan(pack(':', `-P --transform=s,v/file,${path},`))).toThrow(
      'has an entry outside the volume',
    );
  expect(() => scan(Buffer.concat([archive, archive]))).toThrow('continues after its end');
});
