// How the soak reads the server's resident memory, and decides whether it levels off.
import { expect, it } from 'vitest';
import { parseMemoryMap } from '../../bench/soak/memory-map.ts';
import { assessRss } from '../../bench/soak/rss.ts';

it('splits resident memory by the kind of mapping', () => {
  const smaps = [
    ['00400000-05000000 r-xp 00000000 fe:00 12       /usr/bin/node', 100],
    ['2f000000-33000000 rw-p 00000000 00:00 0        [heap]', 20],
    ['3a4c0000-3a500000 rw-p 00000000 00:00 0 ', 3],
  ].map(([header, kb]) => `${header}\nSize:   999 kB\nRss:    ${kb} kB\nPss:    1 kB\nVmFlags: rd\n`);
  expect(parseMemoryMap(smaps.join(''))).toEqual({ rssKb: 123, mallocKb: 20, filesKb: 100 });
});

it.each([
  ['a cache that fills', 90, (minute: number) => 700 * Math.min(minute, 40), 'LEVEL'],
  ['single peaks', 90, (minute: number) => (minute % 11 === 0 ? 30_000 : 0), 'LEVEL'],
  ['a leak', 90, (minute: number) => 700 * minute, 'GROWING'],
  ['a late leak', 90, (minute: number) => 700 * Math.max(minute, 60), 'GROWING'],
  ['a short run', 30, (minute: number) => 700 * minute, 'TOO_SHORT'],
])('assesses %s', (_, minutes, getKb, expected) => {
  const points = Array.from({ length: minutes + 1 }, (_, x) => ({ x, y: getKb(x) }));
  expect(assessRss(points, minutes)).toBe(expected);
});
