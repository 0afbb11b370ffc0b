// A scheduled service whose data is on a former manager, which is a worker in the new cluster.
import { expect, it } from 'vitest';
import { placeService } from '../../../../../server/features/disaster-recovery/rebuild/place-service.ts';

const toNode = (id: string, role: string) => ({
  id,
  hostname: id,
  observedRole: role,
  availability: 'ACTIVE',
  status: { state: 'READY' },
  host: { id },
});
const nodes = [toNode('old', 'WORKER'), toNode('new', 'MANAGER')];

const place = (constraint: string, startEmpty: string[] = []) =>
  placeService({
    context: { nodes, newIds: new Map(), options: { placements: [], startEmpty } },
    service: {
      name: 'dump',
      isScheduled: true,
      spec: {
        Name: 'dump',
        Mode: { Replicated: { Replicas: 0 } },
        TaskTemplate: { Placement: { Constraints: [constraint] } },
      },
    },
    places: [
      { mount: { kind: 'VOLUME', source: 'dumps' }, machine: { nodeId: 'old', name: 'old' }, node: nodes[0] },
    ],
    getState: () => 'LOCAL',
    pinnedHostIds: [],
  } as never);

it('refuses a scheduled service that could not reach its data, unless it may start empty', () => {
  expect(place('node.role==manager')).toMatchObject({
    code: 'LOCAL_DATA',
    message: 'dump would start without the volume dumps on old, where its constraints do not let it run',
  });
  expect(place('node.role==manager', ['dump'])).toMatchObject({ abandoned: ['volume dumps on old'] });
});

it('leaves a scheduled service that can reach its data as it is', () => {
  expect(place('node.role==worker')).toMatchObject({ added: [], abandoned: [], pinned: [] });
});
