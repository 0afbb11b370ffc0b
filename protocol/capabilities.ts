// What agents can do beyond their commands, depending on their version. The server lists capabilities among the
// `needs` of a command, together with entries of the allow list.
import type { CommandName } from './commands.ts';
import type { HostReport } from './report.ts';

/** Agents report these names and stored plans contain them, so they must not change. */
export const capabilities = {
  /** UpdateService applies only the difference from `before`. Older agents would write the entire change. */
  specEdits: 'spec-edits',
  /** Service commands forward registry credentials. Older agents would silently drop them. */
  registryAuth: 'registry-auth',
  /** Networks, secrets and configs take a `spec`. Older agents would ignore it. */
  objectSpecs: 'object-specs',
  /** UpdateSwarm takes `externalCas`. Older agents would ignore them. */
  externalCas: 'external-cas',
  /** Time zone binds, restarts and temporary constraints need no host access. */
  hostAccessExemptions: 'host-access-exemptions',
  /** Adding or removing the pin or the temporary hold of a service needs no host access. */
  servicePins: 'service-pins',
  /** UpdateNode takes `rewrite`. Older agents would write nothing. */
  nodeRewrite: 'node-rewrite',
  /** A reported leave was checked. Older agents can take a shutdown of Engine 20.10 for one. */
  checkedLeaves: 'checked-leaves',
  /** The group `volumes` exists. Older agents report the same as one that does not allow it. */
  volumeTransfer: 'volume-transfer',
  /** LeaveSwarm takes `stopTasks`, and ReadContainers lists the tasks. Older agents would stop nothing. */
  stopTasks: 'stop-tasks',
  /** SendDatagrams takes `isRoutine`. Older agents would fill Docker's log with each probe. */
  routineProbes: 'routine-probes',
  /** SendProbes takes `sourceProbe`, and CountDatagrams `connection`. Older agents would ignore them. */
  sourceProbes: 'source-probes',
  /** ReadCluster takes `managersOnly`. Older agents would send all nodes. */
  managerReads: 'manager-reads',
  /** The agent sends the request `overlaps`. For older agents, the server relies on the managers' tasks. */
  overlaps: 'overlaps',
} as const;

export const capabilityNames: readonly string[] = Object.values(capabilities);

/** Agents up to 0.2.0 report no capabilities, but they got each of these in the same release as a command. */
const introducedWith: ReadonlyMap<string, CommandName> = new Map([
  [capabilities.specEdits, 'CheckRegistryLogin'],
  [capabilities.registryAuth, 'CheckRegistryLogin'],
  [capabilities.objectSpecs, 'ReplaceService'],
  [capabilities.externalCas, 'ReplaceService'],
]);

/** Returns the allow list entries and capabilities among `needs` that an agent lacks. */
export const listUnmetNeeds = (
  report: Pick<HostReport, 'allow' | 'capabilities'> | null,
  needs: readonly string[],
): string[] =>
  needs.filter(
    (need) =>
      !report?.capabilities?.includes(need) && !report?.allow.includes(introducedWith.get(need) ?? need),
  );
