// The mutations that the model test of protection sends. None of them overrides a safety check for data.
import { engines } from '../../../support/engines.ts';
import type { Member } from '../../../support/system.ts';
import { getHostname } from '../model.ts';
import { type EngineState, getNode, getSpec } from './engine-state.ts';
import { type DataService, type Round, toLabelConstraint } from './round.ts';

export type Request = {
  text: string;
  mutation: string;
  input: object;
  /** Changes a copy of the state as far as the request lets services run on further nodes. */
  widen?(state: EngineState): void;
  /** It drops a volume or may conflict with a pin, so it can be refused wherever the service may run. */
  mayBeRefused?: boolean;
};

/** The level FULL refuses to leave a service without a task, which is how most of the risks begin. */
const allowStop = { override: ['PROTECTED_SERVICE'], reason: 'test' };

/** Unlike Swarm, a simulated engine moves the task of a paused node that loses its label. */
const pause = engines.kind === 'real' ? 'PAUSE' : 'DRAIN';

export const addLabel = ({ name }: DataService, worker: Member): Request => ({
  text: `label ${getHostname(worker)} for ${name}`,
  mutation: 'updateNodeLabels',
  input: { nodes: [getHostname(worker)], set: [{ key: name, value: 'y' }] },
  widen: (state) => {
    const { Spec } = getNode(state, worker);
    Spec.Labels = { ...Spec.Labels, [name]: 'y' };
  },
});

export const removeLabel = ({ name }: DataService, worker: Member): Request => ({
  text: `unlabel ${getHostname(worker)} for ${name}`,
  mutation: 'updateNodeLabels',
  input: { nodes: [getHostname(worker)], remove: [name], ...allowStop },
});

const setAvailability = (worker: Member, availability: 'ACTIVE' | 'PAUSE' | 'DRAIN'): Request => ({
  text: `set ${getHostname(worker)} to ${availability}`,
  mutation: 'setNodeAvailability',
  input: { nodes: [getHostname(worker)], availability, ...allowStop },
  widen: (state) => {
    if (availability !== 'DRAIN') getNode(state, worker).Spec.Availability = 'active';
  },
});

/** An update is detached, because its task may have to wait for a node. */
const updateService = ({ name }: Pick<DataService, 'name'>, text: string, fields: object): Request => ({
  text: `${text} ${name}`,
  mutation: 'updateService',
  input: { service: name, resolveImage: false, detach: true, ...fields },
});

export const setReplicas = (service: DataService, replicas: number): Request =>
  updateService(service, replicas === 0 ? 'stop' : 'start', { replicas });

/** Each of these releases the reservation of a service with one replica. */
export const listReleases = (name: string): Request[] => [
  { text: `remove ${name}`, mutation: 'removeService', input: { service: name } },
  { text: `stop ${name}`, mutation: 'scaleService', input: { services: [{ service: name, replicas: 0 }] } },
  updateService({ name }, 'reserve less for', { resources: { memoryReservationBytes: 2 ** 23 } }),
];

const toggleConstraint = (state: EngineState, service: DataService): Request => {
  const [own, any] = [toLabelConstraint(service.name), 'node.role==worker'];
  const { Constraints } = getSpec(state, service).TaskTemplate.Placement;
  const constraint = Constraints.includes(own) ? any : own;
  return {
    ...updateService(service, `require ${constraint} for`, { constraints: [constraint] }),
    mayBeRefused: constraint === own && Constraints.some((text) => text.includes('skep.pin.')),
    widen: (copy) => {
      const { Placement } = getSpec(copy, service).TaskTemplate;
      Placement.Constraints = Placement.Constraints.map((text) => (text === own ? any : text));
    },
  };
};

/** Returns a request that changes something, and mostly concerns this service. */
export const pickRequest = ({ lab, random }: Round, state: EngineState, service: DataService): Request => {
  const worker = random.pick([service.home, ...lab.workers]);
  const { Labels, Availability } = getNode(state, worker).Spec;
  const toggleLabel = (Labels?.[service.name] ? removeLabel : addLabel)(service, worker);
  const toggleAvailability = setAvailability(
    worker,
    Availability === 'active' ? random.pick(['DRAIN', 'DRAIN', pause] as const) : 'ACTIVE',
  );
  const replicas = getSpec(state, service).Mode.Replicated?.Replicas;
  const mounts = [{ type: 'VOLUME', source: 'typo', target: '/data' }];
  const serviceRequests: Request[] = [
    updateService(service, 'restart', { forceUpdate: true }),
    toggleConstraint(state, service),
    replicas === undefined || random.below(3) === 0
      ? { ...updateService(service, 'mount another volume in', { mounts }), mayBeRefused: true }
      : setReplicas(service, 1 - replicas),
  ];
  return random.pick([toggleLabel, toggleLabel, toggleAvailability, random.pick(serviceRequests)]);
};
