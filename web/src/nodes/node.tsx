// The page of a machine: its health, history, tasks, resource usage and agent. The URL has the id of its node,
// or of its host while it is in no swarm.

import { useRef } from 'react';
import { Redirect, useSearch } from 'wouter';
import { getNodeAddress } from '../../../shared/node-address.ts';
import { HostPageDocument, NodePageDocument } from '../../generated/documents.ts';
import { useActionFromUrl } from '../actions/use-action-from-url.ts';
import { DiskUsage } from '../disk/disk-usage.tsx';
import { useSituation } from '../frame/situation.tsx';
import { StaleBanner, StalenessProvider } from '../frame/staleness.tsx';
import { AutoJoinBanner, useAutoJoinPolling } from '../hosts/auto-join.tsx';
import { JoinButton } from '../hosts/buttons.tsx';
import { isAvailableToJoin } from '../hosts/state.ts';
import { useLiveQuery } from '../live/live.tsx';
import { NodeMaintenanceBanner } from '../maintenance/node-banner.tsx';
import { NodeMaintenanceDialog } from '../maintenance/node-dialog.tsx';
import { findNodeMaintenance } from '../maintenance/node-progress.ts';
import { useOpenMaintenances } from '../maintenance/use-open-maintenances.ts';
import { ProblemsSection } from '../overview/problems.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { labelMessage } from '../ui/label-message.ts';
import { Menu } from '../ui/menu.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { TimeSpan } from '../ui/time.tsx';
import { AvailabilityRequestsSection } from './availability-requests.tsx';
import { LabelsDialog } from './labels-dialog.tsx';
import { type Machine, nodesBreadcrumbs, toHostMachine, toNodeMachine } from './machine.ts';
import {
  AgentSection,
  type HostDetails,
  LabelsSection,
  MachineSection,
  type NodeDetails,
} from './machine-facts.tsx';
import { getWhatIfHref, useMachineMenu } from './machine-menu.tsx';
import { MachinePastSection } from './machine-past.tsx';
import { MachineState } from './machine-state.tsx';
import { MachineTimeline } from './machine-timeline.tsx';
import { NodeActionDialog } from './node-action-dialog.tsx';
import { nodeActions } from './node-actions.ts';
import { NodeRecoveryGuide } from './node-down.tsx';
import { NodeTasks } from './node-tasks.tsx';
import { NodeUsage } from './node-usage.tsx';
import { describeNodeRole } from './state.ts';

const NodeButtons = ({ node, isInMaintenance }: { node: NodeDetails; isInMaintenance: boolean }) => {
  const openDialog = useDialog();
  const checkPermission = usePermission(wholeCluster(node.cluster.id));
  const openAction = (name: keyof typeof nodeActions): void =>
    openDialog((close) => <NodeActionDialog name={name} nodes={[node]} onClose={close} />);
  useActionFromUrl(nodeActions, { isTargetLoaded: true, start: openAction });
  const toggleAction = node.availability === 'ACTIVE' ? 'drain' : 'activate';
  // The next step for a dead node is that of its problem. Its menu still offers a maintenance.
  const isResponding = node.health.state !== 'DOWN' && node.health.state !== 'UNKNOWN';
  return (
    <>
      {!isInMaintenance && (
        <>
          {isResponding && (
            <Button
              variant="main"
              disabledReason={checkPermission('maintenance:run')}
              onClick={() => openDialog((close) => <NodeMaintenanceDialog node={node} onClose={close} />)}
            >
              Start maintenance
            </Button>
          )}
          <Button
            icon={toggleAction === 'activate' ? 'play' : undefined}
            disabledReason={checkPermission('node:availability')}
            onClick={() => openAction(toggleAction)}
          >
            {nodeActions[toggleAction].title}
          </Button>
        </>
      )}
      <Button
        icon="edit"
        disabledReason={checkPermission('node:label')}
        onClick={() => openDialog((close) => <LabelsDialog nodes={[node]} onClose={close} />)}
      >
        Edit labels
      </Button>
    </>
  );
};

type MachineProps = { machine: Machine; node: NodeDetails | null; host: HostDetails | null };

const MachinePage = ({ machine, node, host }: MachineProps) => {
  const problems = useSituation().problems.filter(
    ({ subject: { id } }) => id === node?.id || id === host?.id,
  );
  const maintenance = findNodeMaintenance(useOpenMaintenances().operations, machine.id);
  const isBeingMaintained = maintenance !== null && maintenance.node.phase !== null;
  const menu = useMachineMenu([machine], isBeingMaintained ? 'Continue or stop its maintenance first' : null);
  const [stateName] = machine.state;
  const isDown = node?.health.state === 'DOWN';
  // The guide does not help against a lock, a wrong clock or a blocked port.
  const hasGuide = isDown && ['HOST_UNREACHABLE', 'MISSING', 'ENGINE_DOWN'].includes(node.health.cause ?? '');
  const since =
    node?.downSince ?? (host?.status === 'DISCONNECTED' && stateName === 'bad' && host.lastSeenAt);
  const whatIf =
    node && !node.isSuperseded ? [{ title: 'What if it fails?', onChoose: getWhatIfHref([node]) }] : [];
  return (
    <Page
      title={machine.name}
      breadcrumbs={nodesBreadcrumbs}
      text={
        <>
          <MachineState machine={machine} availability={node?.availability} since={since} />{' '}
          {node && (
            <>
              {describeNodeRole(node)}, in the swarm for <TimeSpan at={node.joinedAt} />.
            </>
          )}
          {host?.isEphemeral && ' Ephemeral: Skep removes it when it has vanished, unless it has data.'}
        </>
      }
      actions={
        <>
          {node
            ? !node.isSuperseded && <NodeButtons node={node} isInMaintenance={maintenance !== null} />
            : host && isAvailableToJoin(host) && <JoinButton hosts={[host]} />}
          <Menu
            label={`Actions for ${machine.name}`}
            items={menu.toSpliced(menu.lastIndexOf(null), 0, ...whatIf)}
          />
        </>
      }
    >
      {node && <StaleBanner />}
      <NodeMaintenanceBanner key={machine.id} maintenance={maintenance} />
      {host && problems.length === 0 && <AutoJoinBanner host={host} />}
      <ProblemsSection problems={problems} isOnSubjectPage />
      {host?.quarantine && problems.length === 0 && (
        <div className="warning bad" role="alert">
          <b>{labelMessage('Warning', host.quarantine.message)}</b>
          <p>Skep ignores its agent until you release it.</p>
        </div>
      )}
      <div className="split">
        <div>
          {hasGuide && stateName !== 'off' && !isBeingMaintained && !node.isSuperseded && (
            <NodeRecoveryGuide
              address={getNodeAddress(node)}
              isEngineDown={node.health.cause === 'ENGINE_DOWN'}
            />
          )}
          <MachineTimeline id={machine.id} node={node} />
          {node ? (
            <>
              <NodeTasks id={node.id} cluster={node.cluster.id} isDown={isDown} />
              <NodeUsage
                id={node.id}
                cpus={node.resources.cpus}
                isReporting={host?.status !== 'DISCONNECTED'}
              />
            </>
          ) : (
            <MachineSection node={null} host={host} />
          )}
          {host?.status === 'CONNECTED' && <DiskUsage hostId={host.id} />}
        </div>
        <aside>
          {node && <AvailabilityRequestsSection node={node} />}
          {node && <LabelsSection node={node} />}
          {node && <MachineSection node={node} host={host} />}
          {host && <AgentSection host={host} />}
          {host && <MachinePastSection host={host} />}
        </aside>
      </div>
    </Page>
  );
};

export default ({ id }: { id: string }) => {
  const search = useSearch();
  const canReadHosts = usePermission()('host:read') === null;
  /** The host of the node, also after the node has been removed. */
  const lastHostId = useRef<string>(undefined);
  const onlyIds = lastHostId.current ? [id, lastHostId.current] : undefined;
  const nodeQuery = useLiveQuery(NodePageDocument, { id }, { topics: ['node', 'host'], onlyIds });
  const node = nodeQuery.data?.node ?? null;
  if (node?.host) lastHostId.current = node.host.id;
  const hostId = node ? node.host?.id : (lastHostId.current ?? id);
  const [polling, observeHosts] = useAutoJoinPolling();
  const hostQuery = useLiveQuery(
    HostPageDocument,
    { id: hostId ?? '' },
    {
      ...polling,
      topics: ['host', 'node'],
      onlyIds: node ? onlyIds : undefined,
      pause: nodeQuery.loading || hostId === undefined || !canReadHosts,
    },
  );
  const host = hostQuery.data?.host ?? null;
  observeHosts(host ? [host] : []);
  // The URL does not name the cluster, so the node may belong to another one than the selected.
  if (node)
    return (
      <StalenessProvider clusterId={node.cluster.id}>
        <MachinePage machine={toNodeMachine(node, host)} node={node} host={host} />
      </StalenessProvider>
    );
  if (nodeQuery.loading || hostQuery.loading) return <Loading what="the node" />;
  if (host) {
    const currentId = host.node?.id ?? host.id;
    if (currentId !== id) return <Redirect to={`/nodes/${currentId}${search && `?${search}`}`} replace />;
    return <MachinePage machine={toHostMachine(host)} node={null} host={host} />;
  }
  const errors = nodeQuery.errors.length > 0 ? nodeQuery.errors : hostQuery.errors;
  if (nodeQuery.data === undefined)
    return (
      <Page title="Node" breadcrumbs={nodesBreadcrumbs}>
        <ErrorList errors={errors} onRetry={nodeQuery.reload} />
      </Page>
    );
  return (
    <Page title="Node not found" breadcrumbs={nodesBreadcrumbs} text="It was removed, or you cannot see it.">
      <ErrorList errors={errors} onRetry={nodeQuery.reload} />
      <MachineTimeline id={id} node={null} />
    </Page>
  );
};
