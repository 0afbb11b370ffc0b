// Which data new tasks may miss, on constructed inventories.
import { expect, it } from 'vitest';
import { toImpactService } from '../../../../../server/swarm/nodes/impact/state.ts';
import { createRecord, type DataRecord } from '../../../../../server/swarm/services/data/inventory/record.ts';
import { findMissedData } from '../../../../../server/swarm/services/data/warnings/find-missed-data.ts';
import { at } from '../../../../support/at.ts';

/** Each letter of `nodes` and `running` is a node. */
type Start = { nodes?: string; running?: string; replicas?: number; source?: string };

const dataOn = (nodeId: string, fields: Partial<DataRecord> = {}): DataRecord =>
  createRecord({
    clusterId: 'c',
    kind: 'VOLUME',
    source: 'data',
    nodeId,
    hostname: nodeId,
    serviceName: 'db',
    ...fields,
  });

it.each<[string, Start, DataRecord[], string[]]>([
  ['a free choice of nodes', {}, [dataOn('a')], ['a']],
  ['a constraint to another node', { nodes: 'b' }, [dataOn('a')], ['a, certain']],
  ['a constraint to its node', { nodes: 'a' }, [dataOn('a')], []],
  ['an empty volume', {}, [dataOn('a', { isEmpty: true })], []],
  ['network storage', {}, [dataOn('a', { isShared: true })], []],
  ['an outdated copy on the other node', {}, [dataOn('a'), dataOn('b', { role: 'OTHER' })], ['a']],
  ['a volume from before Skep', {}, [dataOn('a', { role: 'OTHER', serviceName: null })], ['a']],
  ['a further replica', { running: 'a', replicas: 2 }, [dataOn('a')], []],
  ['a replica for every node', { replicas: 2 }, [dataOn('a'), dataOn('b')], []],
  ['two replicas on three nodes', { nodes: 'abc', replicas: 2 }, [dataOn('a'), dataOn('b')], ['a', 'b']],
  ['two replicas on one node', { nodes: 'a', replicas: 2 }, [dataOn('a'), dataOn('b')], ['b']],
  [
    'a new slot',
    { source: 'data{{.Task.Slot}}', running: 'a', replicas: 2 },
    [dataOn('a', { source: 'data1' })],
    [],
  ],
  [
    'slots that can swap nodes',
    { source: 'data{{.Task.Slot}}', replicas: 2 },
    [dataOn('a', { source: 'data1' }), dataOn('b', { source: 'data2' })],
    ['a', 'b'],
  ],
])(
  'finds the missed data with %s',
  (_, { nodes = 'ab', running = '', replicas = 1, source = 'data' }, records, expected) => {
    const Mounts = [{ Type: 'volume', Source: source, Target: '/data' }];
    const service = toImpactService('id', { Name: 'db', TaskTemplate: { ContainerSpec: { Mounts } } });
    const tasks = [...running].map((nodeId, index) => ({ nodeId, slot: index + 1 }));
    const candidates = [...nodes].map((id) => ({ id }));
    const missed = findMissedData(
      { service, mount: at(service.mounts, 0), replicas, tasks },
      candidates,
      records,
    );
    expect(missed.map(({ record, isCertain }) => `${record.nodeId}${isCertain ? ', certain' : ''}`)).toEqual(
      expected,
    );
  },
);
