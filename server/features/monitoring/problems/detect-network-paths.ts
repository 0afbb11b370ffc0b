// Reports the faults that preflights and joins found on the data path, until a preflight clears them.
import { quoteForShell } from '../../../../shared/shell-quote.ts';
import { formatDirections } from '../../../hosts/format-directions.ts';
import type { DataPathFault } from '../../../hosts/preflight/data-path-faults.ts';
import { mtuOption } from '../../../hosts/preflight/overlay-mtu.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { DetectedProblem } from './problem.ts';

export const detectDataPathProblems = (
  cluster: Cluster,
  faults: readonly DataPathFault[],
  hosts: Pick<Hosts, 'find'>,
): DetectedProblem[] => {
  const getName = (id: string): string => hosts.find(id)?.name ?? id;
  const summarize = (group: readonly DataPathFault[]) => {
    // A preflight tests both directions between a named host and all others. The host with more faults is
    // the likelier cause.
    const named = new Set<string>();
    const counts = new Map<string, number>();
    for (const id of group.flatMap(({ from, to }) => [from, to])) counts.set(id, (counts.get(id) ?? 0) + 1);
    for (const { from, to } of group)
      if (!named.has(from) && !named.has(to))
        named.add((counts.get(from) ?? 0) > (counts.get(to) ?? 0) ? from : to);
    const names = [...named].map(getName).sort();
    return {
      directions: formatDirections(group.map(({ from, to }) => ({ from: getName(from), to: getName(to) }))),
      command: skep.preflight(names, cluster.name),
      base: {
        clusterId: cluster.id,
        subject: { kind: 'CLUSTER' as const, id: cluster.id, name: cluster.name },
        since: new Date(group.map(({ foundAt }) => foundAt).sort()[0] ?? 0),
        graceMs: 0,
      },
    };
  };
  const findings: DetectedProblem[] = [];
  const blocked = faults.filter(({ kind }) => kind === 'BLOCKED');
  if (blocked[0]) {
    const { directions, command, base } = summarize(blocked);
    const port = `${blocked[0].port}/udp`;
    findings.push({
      ...base,
      kind: 'DATA_PATH_BLOCKED',
      severity: 'ERROR',
      what: `overlay networks of ${cluster.name} lose all traffic between some nodes`,
      cause: `the last check found ${port} blocked ${directions}`,
      next: viewStep(`Open ${port} in the firewalls on the way, for every node, then check again`, command),
    });
  }
  const narrow = faults.flatMap((fault) => (fault.kind === 'MTU_LOW' ? [fault] : []));
  const [narrowest] = narrow.toSorted((a, b) => a.mtu - b.mtu);
  if (narrowest) {
    const { directions, command, base } = summarize(narrow);
    const { mtu, requiredMtu } = narrowest;
    findings.push({
      ...base,
      kind: 'PATH_MTU_LOW',
      severity: 'WARNING',
      what: `overlay networks of ${cluster.name} lose large packets between some nodes`,
      cause: `they send packets of ${requiredMtu} bytes, but the last check found an MTU of ${mtu} ${directions}`,
      next: viewStep(
        `Raise the MTU to ${requiredMtu}, or create the networks again with --opt ${mtuOption}=${quoteForShell(mtu)}. Then check again`,
        command,
      ),
    });
  }
  return findings;
};
