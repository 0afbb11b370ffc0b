import type { ServiceSpec } from '../../shared/service-spec.ts';
import { type SpecDraft, setAtPath } from './draft.ts';
import { createListFlags, createMapFlags, type Flag, singleValueFlag } from './flag.ts';
import {
  type NetworkAttachment,
  type PortConfig,
  parseNetwork,
  parsePublishedPorts,
} from './parse-flag-values.ts';
import { oneOf } from './units.ts';

const toPortKey = ({ PublishedPort = 0, TargetPort, Protocol, PublishMode }: PortConfig): string =>
  `${PublishedPort}:${TargetPort}/${Protocol}/${PublishMode}`;

const portFlags = createListFlags<PortConfig>({
  create: 'publish',
  short: 'p',
  replaces: true,
  value: '<port>',
  removeValue: '<target-port>',
  help: 'published port: 8080:80[/udp], or published=…,target=…,protocol=…,mode=host',
  at: 'EndpointSpec.Ports',
  parse: parsePublishedPorts,
  add: (current, added) => [
    ...current,
    ...added.filter((port) => !current.some((existing) => toPortKey(existing) === toPortKey(port))),
  ],
  // The published port is ignored when matching.
  remove: (current, texts) => {
    const removed = texts.flatMap(parsePublishedPorts);
    return current.filter(
      (port) =>
        !removed.some(
          ({ TargetPort, Protocol, PublishMode }) =>
            port.TargetPort === TargetPort &&
            (port.Protocol ?? 'tcp') === Protocol &&
            (port.PublishMode ?? 'ingress') === PublishMode,
        ),
    );
  },
  sorted: (list) => list.toSorted((a, b) => (toPortKey(a) < toPortKey(b) ? -1 : 1)),
});

/** Services created before API 1.25 have their networks outside the task template. */
const moveNetworksToTaskTemplate = (draft: ServiceSpec): void => {
  if (!Array.isArray(draft.Networks)) return;
  if (draft.TaskTemplate?.Networks === undefined) setAtPath(draft, 'TaskTemplate.Networks', draft.Networks);
  setAtPath(draft, 'Networks', undefined);
};

const attachmentFlags = createListFlags<NetworkAttachment>({
  create: 'network',
  replaces: true,
  value: '<network>',
  removeValue: '<network>',
  help: 'network: a name or id, or name=…,alias=…,driver-opt=…',
  at: 'TaskTemplate.Networks',
  parse: parseNetwork,
  add: (current, added) => {
    if (added.some(({ Target }) => current.some((existing) => existing.Target === Target)))
      throw new Error('the service is already attached to this network');
    return [...current, ...added];
  },
  remove: (current, names) => current.filter(({ Target }) => !names.includes(Target)),
  sorted: (list) => list.toSorted((a, b) => (a.Target < b.Target ? -1 : 1)),
}).map((flag) => ({
  ...flag,
  change: (draft: SpecDraft, ...rest: [readonly string[], ReadonlyMap<string, readonly string[]>]) => {
    moveNetworksToTaskTemplate(draft);
    flag.change(draft, ...rest);
  },
}));

export const networkFlags: readonly Flag[] = [
  ...attachmentFlags,
  ...portFlags,
  singleValueFlag(
    'endpoint-mode',
    '<mode>',
    'EndpointSpec.Mode',
    'endpoint mode: vip or dnsrr',
    oneOf('vip', 'dnsrr'),
  ),
];

export const labelFlags: readonly Flag[] = createMapFlags('Labels', {
  create: 'label',
  short: 'l',
  replaces: true,
  help: 'label of the service',
});
