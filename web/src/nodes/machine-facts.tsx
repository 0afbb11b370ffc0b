// The facts about a machine: its labels, system and agent.
import { getNodeAddress } from '../../../shared/node-address.ts';
import type { HostPageQuery, NodePageQuery } from '../../generated/documents.ts';
import { capitalize, formatBytes, formatEnum, plural } from '../ui/format.ts';
import { DescriptionList, Section } from '../ui/page.tsx';
import { Timestamp } from '../ui/time.tsx';
import { describeLabel, formatLabel } from './state.ts';

export type NodeDetails = NonNullable<NodePageQuery['node']>;
export type HostDetails = NonNullable<HostPageQuery['host']>;

const Tags = ({ tags }: { tags: readonly string[] }) => (
  <div className="tags">
    {tags.map((tag) => (
      <span key={tag} className="tag">
        {tag}
      </span>
    ))}
  </div>
);

const kernelFeatureNames = [
  ['virtualIps', 'IPVS'],
  ['encryption', 'ESP'],
  ['overlay', 'VXLAN'],
] as const;

const MissingKernelFeatures = ({ kernel }: { kernel: NonNullable<HostDetails['kernel']> }) => (
  <details className="kernel-features">
    <summary>
      {kernelFeatureNames
        .filter(([feature]) => kernel[feature] === 'MISSING')
        .map(([feature, name]) => (
          <span key={feature} className="tag warn">
            {name}
          </span>
        ))}
    </summary>
    {kernel.lacks.map((effect) => (
      <p key={effect} className="note">
        {capitalize(effect)}.
      </p>
    ))}
  </details>
);

const RenameList = ({ renames }: Pick<HostDetails, 'renames'>) => (
  <>
    {renames.map(({ old, new: next, at }) => (
      <div key={`${at} ${old}`}>
        {old} → {next}, <Timestamp at={at} />
      </div>
    ))}
  </>
);

export const LabelsSection = ({ node: { labels } }: { node: NodeDetails }) => (
  <Section title="Labels">
    {labels.length === 0 ? <p className="quiet">None.</p> : <Tags tags={labels.map(describeLabel)} />}
  </Section>
);

export const MachineSection = ({ node, host }: { node: NodeDetails | null; host: HostDetails | null }) => {
  const engine = host?.engine;
  const size = node?.resources ?? engine;
  const manager = node?.managerStatus;
  const plugins = node?.plugins.filter(({ type }) => type === 'Volume' || type === 'Network');
  const nodeAddress = node ? getNodeAddress(node) : undefined;
  const otherAddresses = host?.addresses.filter(({ address }) => address !== nodeAddress);
  const showRenames = (field: HostDetails['renames'][number]['field']) => {
    const renames = host?.renames.filter((rename) => rename.field === field) ?? [];
    return renames.length > 0 ? <RenameList renames={renames} /> : null;
  };
  return (
    <Section title="Machine">
      <DescriptionList
        facts={{
          Address: nodeAddress,
          [node ? 'Other addresses' : 'Addresses']:
            otherAddresses?.map(({ address, interface: name }) => `${address} (${name})`).join(', ') || null,
          'Address changed': showRenames('ADDRESS'),
          'Hostname changed': showRenames('HOSTNAME'),
          Engine: host?.engineFailure ?? engine?.version ?? node?.engineVersion,
          System: engine?.operatingSystem ?? node?.platform.os,
          Architecture: node?.platform.architecture ?? engine?.architecture,
          Kernel: engine?.kernelVersion,
          'Kernel lacks': host?.kernel?.lacks.length ? <MissingKernelFeatures kernel={host.kernel} /> : null,
          Size: size && `${plural(size.cpus, 'core')}, ${formatBytes(size.memoryBytes)}`,
          Storage: engine?.storageDriver,
          'Manager status':
            manager &&
            (node.stale ? 'unknown' : manager.leader ? 'leader' : formatEnum(manager.reachability)),
          Joined: node && <Timestamp at={node.joinedAt} />,
          Message: node?.status.message || null,
          'Swarm error': host?.swarm?.error || null,
          'Engine labels': (node?.engineLabels.map(formatLabel) ?? engine?.labels)?.join(', ') || null,
          Plugins: plugins?.map(({ name }) => name).join(', ') || null,
          'Node ID': node && <code>{node.id}</code>,
          'Engine ID': engine && <code>{engine.id}</code>,
        }}
      />
    </Section>
  );
};

export const AgentSection = ({ host }: { host: HostDetails }) => {
  const { status, lastSeenAt, auditWitness, allow } = host;
  return (
    <Section title="Agent">
      <DescriptionList
        facts={{
          Status: formatEnum(status),
          'Last seen': status !== 'CONNECTED' && lastSeenAt && <Timestamp at={lastSeenAt} />,
          'Name in Skep': host.name,
          Version: host.agentVersion,
          'Node.js': host.runtimeVersion,
          Added: <Timestamp at={host.enrolledAt} />,
          Decommissioned: host.retiredAt && <Timestamp at={host.retiredAt} />,
          'Audit log': auditWitness?.contradiction ? (
            <span className="bad">differs from the agent’s copy</span>
          ) : (
            auditWitness?.newest && `the agent can detect tampering up to record ${auditWitness.newest.seq}`
          ),
          'Host ID': <code>{host.id}</code>,
        }}
      />
      <details className="past after">
        <summary>{plural(allow.length, 'allowed command')}</summary>
        <Tags tags={allow} />
      </details>
    </Section>
  );
};
