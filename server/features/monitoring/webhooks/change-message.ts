// Builds the signed JSON that reports a change. Its format is documented in docs/api/webhooks.md.
import { formatActor } from '../../../../shared/activity/describe-record.ts';
import { toSingleLine } from '../../../../shared/printable.ts';
import { redact } from '../../../../shared/redact.ts';
import type { NodeSettings } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { TokenRotation } from '../../../swarm/clusters/changes/token-actors.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { HistoryEntry } from '../../../swarm/nodes/history.ts';
import { type ChangeKind, changeMessages } from './change-kinds.ts';
import type { FormattedMessage } from './deliveries.ts';
import { messageVersion } from './message.ts';

/** An entry of the nodes' history, or the rotation of a join token in the same form. */
export type ReportedChange = Pick<
  HistoryEntry,
  | 'at'
  | 'clusterId'
  | 'hostId'
  | 'labelKey'
  | 'old'
  | 'new'
  | 'actor'
  | 'reason'
  | 'action'
  | 'operationId'
  | 'summary'
> & {
  id: number | string;
  kind: ChangeKind;
  nodeId: string | null;
  machineName: string | null;
  tokenRole?: TokenRotation['role'];
  details?: HistoryEntry['details'];
};

type ReportedNode = {
  role: NodeSettings['role'] | null;
  labels: NodeSettings['labels'] | null;
  isSuperseded: boolean;
};

/** A join has the settings of its entry, because Skep may still be applying them. */
export const describeNode = (
  { kind, clusterId, nodeId, hostId, details }: ReportedChange,
  { clusters, hosts }: { clusters: Clusters; hosts: Hosts },
): ReportedNode | null => {
  if (nodeId === null) return null;
  const settings =
    kind === 'JOINED'
      ? details
      : (clusters.find(clusterId)?.nodes.get(nodeId) ??
        hosts.find(hostId ?? '')?.memberships.find((membership) => membership.nodeId === nodeId)?.settings);
  return redact({
    role: settings?.role ?? null,
    labels: settings?.labels ?? null,
    isSuperseded: details?.isSuperseded === true,
  });
};

/** @param seq the sequence number of the rotation's event. */
export const describeTokenRotation = (
  { role, clusterName, cause }: TokenRotation,
  { seq, at, clusterId }: { seq: number; at: Date; clusterId: string },
): ReportedChange => ({
  ...cause,
  id: `token-${seq}`,
  kind: 'TOKEN_ROTATED',
  at,
  clusterId,
  ...{ nodeId: null, hostId: null, machineName: null, labelKey: null, old: null, new: null },
  tokenRole: role,
  summary: `rotated the ${role.toLowerCase()} join token of ${clusterName}${cause.action === 'rotateCA' ? ' together with the root CA' : ''}`,
});

/**
 * @param clusterName null if the cluster was forgotten.
 * @param consoleUrl null if the message should not link to the console.
 */
export const formatChangeMessage = (
  change: ReportedChange,
  {
    node,
    clusterName,
    consoleUrl,
    now,
  }: { node: ReportedNode | null; clusterName: string | null; consoleUrl: string | null; now: Date },
): FormattedMessage => {
  const { kind, clusterId, nodeId, actor, operationId } = change;
  const { type } = changeMessages[kind];
  const page = operationId === null ? '/audit' : `/operations/${operationId}`;
  const data = {
    version: messageVersion,
    cluster: { id: clusterId, name: clusterName },
    change: {
      id: String(change.id),
      kind,
      at: change.at.toISOString(),
      nodeId,
      hostId: change.hostId,
      machineName: change.machineName,
      labelKey: change.labelKey,
      tokenRole: change.tokenRole ?? null,
      old: change.old,
      new: change.new,
      actor: { kind: actor.kind, id: actor.id, name: actor.name },
      reason: change.reason,
      action: change.action,
      operationId,
      summary: toSingleLine(change.summary),
    },
    node,
    text: toSingleLine(`${formatActor(actor)} ${change.summary}`),
    url: consoleUrl && `${consoleUrl}${page}`,
  };
  return { type, clusterId, body: JSON.stringify({ type, timestamp: now.toISOString(), data }) };
};
