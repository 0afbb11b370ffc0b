// Finds the ports that two stacks of one plan publish. Each stack is otherwise compared only with what runs now.

import type { Stack } from '../../../../../stack-file/stack.ts';
import { readServiceOptions } from '../../../../swarm/services/options.ts';

export type PlannedPort = { service: string; port: string; isIngress: boolean };

export const listPlannedPorts = ({ services }: Stack): PlannedPort[] =>
  services.flatMap(({ name: service, spec }) =>
    readServiceOptions(spec, 'ports')
      .ports.filter(({ published }) => published !== null)
      .map(({ published, protocol, mode }) => ({
        service,
        port: `${published}/${protocol}`,
        isIngress: mode === 'ingress',
      })),
  );

/** The problem goes to the later stack. It leaves out the number, which may be a stored value. */
export const withPortConflicts = <Preview extends { ports: PlannedPort[]; problems: string[] }>(
  previews: readonly Preview[],
): Preview[] => {
  const taken = new Map<string, PlannedPort>();
  return previews.map((preview) => {
    if (preview.problems.length > 0) return preview;
    const conflicts = preview.ports.flatMap(({ service, port, isIngress }) => {
      const other = taken.get(port);
      // Several services can publish the same port in host mode, on different nodes.
      return other && (isIngress || other.isIngress)
        ? [`${service} publishes a port that ${other.service} publishes too`]
        : [];
    });
    if (conflicts.length === 0) for (const planned of preview.ports) taken.set(planned.port, planned);
    return { ...preview, problems: [...new Set(conflicts)] };
  });
};
