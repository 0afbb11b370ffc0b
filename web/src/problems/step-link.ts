// Maps problems, and the views that their steps suggest, to pages of the console.

import type { Permission } from '../../../shared/permissions.ts';
import type { ProblemSummary } from '../frame/situation.tsx';
import { getDiskUsageHref } from '../nodes/machine.ts';

export type ProblemStep = ProblemSummary['nextStep'];
type StepView = NonNullable<ProblemStep['view']>;
/** What a step applies to, unless its view names another object. */
export type StepOrigin = { clusterId: string | null; subject: { id: string; name: string } };
type ProblemPlace = Pick<ProblemSummary, 'subject' | 'clusterId'>;

export type StepLink = {
  label: string;
  /** Replaces a label that only fits a problem. */
  findingLabel?: string;
  href: string;
  permission?: Permission;
};

/** Returns the URL of the object that has the problem. */
export const getSubjectHref = ({ subject: { kind, id, name }, clusterId }: ProblemPlace): string | null => {
  if (kind === 'NODE' || kind === 'HOST') return `/nodes/${id}`;
  if (kind === 'REPOSITORY') return '/settings/repositories';
  if (kind === 'SERVICE') return `/services/${clusterId}/${encodeURIComponent(name)}`;
  if (kind === 'STACK') return `/stacks/${clusterId}/${encodeURIComponent(name)}`;
  return null;
};

/** Returns null for a view that is a dialog, or of a newer server. */
export const getStepLink = ({ kind, ref }: StepView, { subject, clusterId }: StepOrigin): StepLink | null => {
  const id = encodeURIComponent(ref ?? subject.id);
  const name = encodeURIComponent(ref ?? subject.name);
  const service = `/services/${clusterId}/${name}`;
  const inCluster = clusterId === null ? '' : `?cluster=${clusterId}`;
  const links: Record<StepView['kind'], StepLink | null> = {
    SERVICE: { label: 'Show tasks', href: service },
    SERVICE_LOGS: { label: 'Show logs', href: `${service}?tab=logs`, permission: 'log:read' },
    SERVICE_EDITOR: {
      label: 'Edit service',
      href: `${service}?do=edit`,
      permission: 'service:write',
    },
    STACK: { label: 'Open stack', href: `/stacks/${clusterId}/${name}` },
    NODE: { label: 'Open node', href: `/nodes/${id}` },
    NODE_DISK: { label: 'Free disk space', findingLabel: 'Show disk usage', href: getDiskUsageHref(id) },
    NODE_ACTIVATION: {
      label: 'Activate its node first',
      href: `/nodes/${id}?do=activate`,
      permission: 'node:availability',
    },
    NODE_REMOVAL: { label: 'Remove node', href: `/nodes/${id}?do=remove`, permission: 'node:remove' },
    NODE_DECOMMISSION: {
      label: 'Decommission',
      href: `/nodes/${id}?do=decommission`,
      permission: 'node:remove',
    },
    NODE_WHAT_IF: { label: 'See what would wait', href: `/nodes/what-if?cluster=${clusterId}&lose=${id}` },
    NODES: { label: 'Choose nodes', href: `/nodes${inCluster}` },
    ADD_HOST: { label: 'Get install command', href: `/nodes/add${inCluster}`, permission: 'host:enrol' },
    MAINTENANCE: { label: 'Show maintenance', href: `/nodes/maintenance${inCluster}` },
    PREFLIGHT: { label: 'Check the ports', href: `/nodes/readiness${inCluster}` },
    CLUSTER_RECOVERY: null,
    DATA_ACCEPTANCE: null,
    UNLOCK_KEY: null,
    NETWORKS: { label: 'Open networks', href: `/networks${inCluster}` },
    FLEET: { label: 'Show differences', href: `/fleet${inCluster}` },
    OPERATION: { label: 'Show progress', href: `/activity/${id}` },
    AUDIT_LOG: { label: 'Open audit log', href: '/activity' },
    API_KEYS: { label: 'Open API keys', href: '/settings/keys' },
    NOTIFICATIONS: { label: 'Open notifications', href: '/settings/notifications' },
    WEBHOOKS: { label: 'Open webhooks', href: '/settings/webhooks' },
    REGISTRIES: { label: 'Open registries', href: '/settings/registries' },
    REPOSITORIES: { label: 'Open repositories', href: '/settings/repositories' },
  };
  return links[kind] ?? null;
};
