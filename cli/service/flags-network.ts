// Flags of how a service is reached, and its own labels.

import { getAtPath } from '../../shared/json.ts';
import { type Draft, put } from './draft.ts';
import { type Flag, listFlags, mapFlags, setting } from './flag.ts';
import { type Network, type Port, parseNetwork, parsePublished } from './references.ts';
import { oneOf } from './units.ts';

const textOf = ({ PublishedPort = 0, TargetPort, Protocol, PublishMode }: Port): string =>
  `${PublishedPort}:${TargetPort}/${Protocol}/${PublishMode}`;

const ports = listFlags<Port>({
  create: 'publish',
  short: 'p',
  replaces: true,
  value: '<port>',
  removes: '<target-port>',
  help: 'published port: 8080:80[/udp], or published=…,target=…,protocol=…,mode=host',
  at: 'EndpointSpec.Ports',
  parse: parsePublished,
  add: (present, added) => [
    ...present,
    ...added.filter((port) => !present.some((one) => textOf(one) === textOf(port))),
  ],
  // What it is published as does not count.
  remove: (present, texts) => {
    const gone = texts.flatMap(parsePublished);
    return present.filter(
      (port) =>
        !gone.some(
          ({ TargetPort, Protocol, PublishMode }) =>
            port.TargetPort === TargetPort &&
            (port.Protocol ?? 'tcp') === Protocol &&
            (port.PublishMode ?? 'ingress') === PublishMode,
        ),
    );
  },
  sorted: (list) => list.toSorted((a, b) => (textOf(a) < textOf(b) ? -1 : 1)),
});

/** Services of before API 1.25 have them beside the template. */
const withNetworksInTask = (draft: Draft): void => {
  if (!Array.isArray(draft.Networks)) return;
  if (getAtPath(draft, 'TaskTemplate.Networks') === undefined)
    put(draft, 'TaskTemplate.Networks', draft.Networks);
  put(draft, 'Networks', undefined);
};

/** @param idOf of a name or id */
const networks = listFlags<Network>({
  create: 'network',
  replaces: true,
  value: '<network>',
  removes: '<network>',
  help: 'network: a name or id, or name=…,alias=…,driver-opt=…',
  at: 'TaskTemplate.Networks',
  parse: parseNetwork,
  add: (present, added) => {
    if (added.some(({ Target }) => present.some((one) => one.Target === Target)))
      throw new Error('the service is already attached to this network');
    return [...present, ...added];
  },
  remove: (present, names) => present.filter(({ Target }) => !names.includes(Target)),
  sorted: (list) => list.toSorted((a, b) => (a.Target < b.Target ? -1 : 1)),
}).map((flag) => ({
  ...flag,
  change: (draft: Draft, ...rest: [readonly string[], ReadonlyMap<string, readonly string[]>]) => {
    withNetworksInTask(draft);
    flag.change(draft, ...rest);
  },
}));

export const networkFlags: readonly Flag[] = [
  ...networks,
  ...ports,
  setting(
    'endpoint-mode',
    '<mode>',
    'EndpointSpec.Mode',
    'endpoint mode: vip or dnsrr',
    oneOf('vip', 'dnsrr'),
  ),
];

export const labelFlags: readonly Flag[] = mapFlags('Labels', {
  create: 'label',
  short: 'l',
  replaces: true,
  help: 'label of the service',
});
