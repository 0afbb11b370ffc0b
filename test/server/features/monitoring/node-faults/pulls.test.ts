// Which pulls have stalled through a fault of their node.
import { expect, it } from 'vitest';
import {
  addSample,
  assessProgress,
  isMinorityWaiting,
  isQuickPull,
  listPulls,
  type PullSample,
} from '../../../../../server/features/monitoring/node-faults/pulls.ts';
import type { Json } from '../../../../../shared/json.ts';
import { at } from '../../../../support/at.ts';
import { parseHistory, toDate } from '../../../../support/task-history.ts';

/** `disk` and `network` are in kB per second, and may depend on the second. */
type Activity = {
  seconds?: number;
  disk: number | ((second: number) => number);
  network: number | null;
  disks?: number;
};

/** The pull writes to the last disk. */
const sample = ({ seconds = 100, disk, network, disks = 1 }: Activity): PullSample[] => {
  let [samples, free]: [PullSample[], number] = [[], 1e12];
  for (let second = 0; second <= seconds; second += 10) {
    free -= 10_000 * (typeof disk === 'number' ? disk : disk(second));
    const freeBytes = Array.from({ length: disks }, (_, index) => (index === disks - 1 ? free : 1e9));
    samples = addSample(samples, {
      atMs: second * 1_000,
      freeBytes,
      receivedBytesPerSecond: network === null ? null : network * 1_000,
    });
  }
  return samples;
};

it.each<[string, Activity, string]>([
  ['an idle node', { disk: 0, network: 1 }, 'STALLED'],
  ['a node whose tasks receive much', { disk: 1, network: 5_000 }, 'STALLED'],
  ['a node whose tasks write logs', { disk: 50, network: 1 }, 'STALLED'],
  [
    'a node that got a part of the image',
    { seconds: 200, disk: (second) => (second < 100 ? 900 : 0), network: 900 },
    'STALLED',
  ],
  ['a slow line', { seconds: 3_600, disk: 8, network: 9 }, 'PROGRESSING'],
  ['a slow line without a reading of the network', { disk: 8, network: null }, 'PROGRESSING'],
  ['a node that unpacks layers', { disk: 2_000, network: 1 }, 'PROGRESSING'],
  ['a node that stores images on a second disk', { disk: 100, network: 100, disks: 2 }, 'PROGRESSING'],
  [
    'a node that deletes as much as it downloads',
    { disk: (second) => (second % 20 ? 100 : -100), network: 100 },
    'PROGRESSING',
  ],
  [
    'a repaired node',
    { seconds: 200, disk: (second) => (second < 200 ? 0 : 900), network: 100 },
    'PROGRESSING',
  ],
  ['a node that has waited for a minute', { seconds: 60, disk: 0, network: 0 }, 'UNKNOWN'],
  ['a node whose disks the agent cannot see', { disk: 0, network: 0, disks: 0 }, 'UNKNOWN'],
])('the pull of %s', (_, activity, expected) => {
  expect(assessProgress(sample(activity))).toBe(expected);
});

it.each<[string, createdAt: number, pulledAt: number | null, boolean]>([
  ['pulled it at once', 1_000, 1_003, true],
  ['pulled it earlier in a rolling update', 800, 810, true],
  ['had the image already', 1_000, null, false],
  ['pulled it before its task existed', 1_000, 900, false],
  ['needed minutes too', 1_000, 1_200, false],
  ['pulled it long ago', 100, 103, false],
])('another node that %s', (_, createdAt, pulledAt, expected) => {
  const tasks = parseHistory(`running ${createdAt} ${createdAt} | preparing 1000 1000`);
  const pulledAtMs = pulledAt === null ? null : toDate(pulledAt).getTime();
  expect(isQuickPull(at(tasks, 0), pulledAtMs, at(tasks, 1))).toBe(expected);
});

const withMount = (mount: Json): Json => ({ ContainerSpec: { Mounts: [mount] } });

it.each<[string, spec: Json, boolean]>([
  ['preparing 0 0 | running 0 1', {}, true],
  ['preparing 0 0 ready | starting 0 1', withMount({ Type: 'volume' }), true],
  ['preparing 0 0 | preparing 0 0 | running 0 1', {}, false],
  ['preparing 0 0 | rejected 0 1', {}, false],
  ['preparing 0 0 shutdown | running 0 1', {}, false],
  ['preparing 0 0 | running 0 1', withMount({ Type: 'cluster' }), false],
  [
    'preparing 0 0 | running 0 1',
    withMount({ Type: 'volume', VolumeOptions: { DriverConfig: { Name: 'ebs' } } }),
    false,
  ],
])('the tasks "%s" with %j make a node suspect: %s', (history, spec, expected) => {
  const pulls = listPulls(parseHistory(history).map((task) => ({ ...task, image: 'app:1', spec })));
  expect([...pulls.values()].some(isMinorityWaiting)).toBe(expected);
});
