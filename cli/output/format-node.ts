// Formats a node in the two forms of `docker node inspect`: the engine's JSON and the --pretty output.

import { formatBytes } from '../../shared/format-bytes.ts';
import { toLabelMap } from '../../shared/labels.ts';
import { describeNodeChange } from '../../shared/node-change-verbs.ts';
import { escapeLineBreaks, toSingleLine } from '../../shared/printable.ts';
import { withoutParentId } from '../../shared/step-reason.ts';
import type {
  AvailabilityRequestFieldsFragment,
  NodeChangeFieldsFragment,
  NodeFieldsFragment,
} from '../generated/documents.ts';
import { capitalize } from './print.ts';

/** Builds the response of GET /nodes/{id} from the fields that Skep has. */
export const toDockerNode = (node: NodeFieldsFragment): object => ({
  ID: node.id,
  Version: { Index: node.version },
  CreatedAt: node.joinedAt,
  UpdatedAt: node.updatedAt,
  Spec: {
    Labels: toLabelMap(node.labels),
    Role: node.role.toLowerCase(),
    Availability: node.availability.toLowerCase(),
  },
  Description: {
    Hostname: node.hostname,
    Platform: { Architecture: node.platform.architecture, OS: node.platform.os },
    Resources: {
      NanoCPUs: Math.round(node.resources.cpus * 1e9),
      MemoryBytes: node.resources.memoryBytes,
    },
    Engine: {
      EngineVersion: node.engineVersion,
      ...(node.engineLabels.length > 0 ? { Labels: toLabelMap(node.engineLabels) } : {}),
      Plugins: node.plugins.map(({ type, name }) => ({ Type: type, Name: name })),
    },
    ...(node.tlsInfo
      ? {
          TLSInfo: {
            TrustRoot: node.tlsInfo.trustRoot,
            CertIssuerSubject: node.tlsInfo.certIssuerSubject,
            CertIssuerPublicKey: node.tlsInfo.certIssuerPublicKey,
          },
        }
      : {}),
  },
  Status: {
    State: node.status.state.toLowerCase(),
    ...(node.status.message ? { Message: node.status.message } : {}),
    Addr: node.status.address,
  },
  ...(node.managerStatus
    ? {
        ManagerStatus: {
          ...(node.managerStatus.leader ? { Leader: true } : {}),
          Reachability: node.managerStatus.reachability.toLowerCase(),
          Addr: node.managerStatus.address,
        },
      }
    : {}),
});

/** Formats a time as Docker does: `2016-11-26 05:34:11.095 +0000 utc`. */
const formatDockerTime = (time: string): string =>
  `${new Date(time).toISOString().replace('T', ' ').replace('Z', '')} +0000 utc`;

const formatLabelLines = (title: string, labels: readonly { key: string; value: string }[]): string[] =>
  labels.length === 0
    ? []
    : [`${title}:`, ...labels.map(({ key, value }) => ` - ${key}${value === '' ? '' : `=${value}`}`)];

const formatPluginLines = (plugins: NodeFieldsFragment['plugins']): string[] => {
  const types = [...new Set(plugins.map(({ type }) => type))].sort();
  const formatPlugins = (type: string): string =>
    plugins
      .filter((plugin) => plugin.type === type)
      .map(({ name }) => name)
      .sort()
      .join(', ');
  return types.length === 0
    ? []
    : ['Plugins:', ...types.map((type) => ` ${type}:\t\t${formatPlugins(type)}`)];
};

const formatChangeLine = (change: Omit<NodeChangeFieldsFragment, 'operation'>): string => {
  const reason = withoutParentId(change.reason);
  return ` - ${toSingleLine(`${describeNodeChange(change)} at ${formatDockerTime(change.at)}${reason === null ? '' : `: ${reason}`}`)}`;
};

/** Uses the layout of `docker node inspect --pretty`, and adds who changed the node. */
export const formatPrettyNode = (
  node: NodeFieldsFragment,
  lastChanges: readonly NodeChangeFieldsFragment[] = [],
  requests: readonly AvailabilityRequestFieldsFragment[] = [],
): string =>
  [
    `ID:\t\t\t${node.id}`,
    ...formatLabelLines('Labels', node.labels),
    `Hostname:              \t${node.hostname}`,
    `Joined at:             \t${formatDockerTime(node.joinedAt)}`,
    'Status:',
    ` State:\t\t\t${capitalize(node.status.state)}`,
    ...(node.status.message ? [` Message:              \t${node.status.message}`] : []),
    ` Availability:         \t${capitalize(node.availability)}`,
    ...(node.status.address ? [` Address:\t\t${node.status.address}`] : []),
    ...(node.managerStatus
      ? [
          'Manager Status:',
          ` Address:\t\t${node.managerStatus.address}`,
          ` Raft Status:\t\t${capitalize(node.managerStatus.reachability)}`,
          ` Leader:\t\t${node.managerStatus.leader ? 'Yes' : 'No'}`,
        ]
      : []),
    ...(lastChanges.length === 0 ? [] : ['Last Changes:', ...lastChanges.map(formatChangeLine)]),
    ...(requests.length === 0 ? [] : ['Availability Requests:']),
    ...requests.map((request) =>
      formatChangeLine({ ...request, new: request.availability, at: request.requestedAt }),
    ),
    'Platform:',
    ` Operating System:\t${node.platform.os}`,
    ` Architecture:\t\t${node.platform.architecture}`,
    'Resources:',
    ` CPUs:\t\t\t${node.resources.cpus}`,
    ` Memory:\t\t${formatBytes(node.resources.memoryBytes).replace(' ', '')}`,
    ...formatPluginLines(node.plugins),
    `Engine Version:\t\t${node.engineVersion}`,
    ...formatLabelLines('Engine Labels', node.engineLabels),
    ...(node.tlsInfo
      ? [
          'TLS Info:',
          ' TrustRoot:',
          ...node.tlsInfo.trustRoot.split('\n'),
          ` Issuer Subject:\t${node.tlsInfo.certIssuerSubject}`,
          ` Issuer Public Key:\t${node.tlsInfo.certIssuerPublicKey}`,
        ]
      : []),
  ]
    .map(escapeLineBreaks)
    .join('\n');
