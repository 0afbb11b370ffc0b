// Formats a service's ports like `docker service ls`.
import type { ServiceRowFragment } from '../generated/documents.ts';

type Port = ServiceRowFragment['ports'][number];
/** Consecutive ports, shown as `*:80-81->80-81/tcp`. */
type PortRange = { protocol: string; published: [number, number]; target: [number, number] };

const formatRange = ([first, last]: readonly [number, number]): string =>
  first === last ? `${first}` : `${first}-${last}`;

/** Shows only the ports of the routing mesh. Host-mode ports are shown with their tasks. */
export const formatPublishedPorts = (ports: readonly Port[]): string => {
  const ranges: PortRange[] = [];
  const ingressPorts = ports
    .flatMap(({ published, target, protocol, mode }) =>
      mode === 'INGRESS' && published !== null
        ? [{ published, target, protocol: protocol.toLowerCase() }]
        : [],
    )
    .sort((a, b) => a.protocol.localeCompare(b.protocol) || a.published - b.published);
  for (const { published, target, protocol } of ingressPorts) {
    const last = ranges.at(-1);
    const isConsecutive =
      last?.protocol === protocol && published === last.published[1] + 1 && target === last.target[1] + 1;
    if (isConsecutive) [last.published[1], last.target[1]] = [published, target];
    else ranges.push({ protocol, published: [published, published], target: [target, target] });
  }
  return ranges
    .map(
      ({ protocol, published, target }) => `*:${formatRange(published)}->${formatRange(target)}/${protocol}`,
    )
    .join(', ');
};
