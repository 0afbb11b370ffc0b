// The page of a node: its health, resource usage, tasks and history.
import { useRef } from 'react';
import { Link } from 'wouter';
import { NodePageDocument } from '../../generated/documents.ts';
import { useActionFromUrl } from '../actions/use-action-from-url.ts';
import { useSituation } from '../frame/situation.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { ProblemsSection } from '../overview/problems.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { formatBytes, formatEnum } from '../ui/format.ts';
import { Menu } from '../ui/menu.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { DescriptionList, Page, Section } from '../ui/page.tsx';
import { State } from '../ui/state.tsx';
import { TimeSpan, Timestamp } from '../ui/time.tsx';
import { LabelsDialog } from './labels-dialog.tsx';
import { NodeActionDialog } from './node-action-dialog.tsx';
import { nodeActions } from './node-actions.ts';
import { NodeRecoveryGuide } from './node-down.tsx';
import { NodeHistory } from './node-history.tsx';
import { NodeLastChanges } from './node-last-changes.tsx';
import { useNodeMenu } from './node-menu.ts';
import { NodeTasks } from './node-tasks.tsx';
import { NodeUsage } from './node-usage.tsx';
import { describeNodeRole, formatLabel, getNodeState } from './state.ts';

const path = [{ title: 'Nodes', href: '/nodes' }];

export default ({ id }: { id: string }) => {
  const hostId = useRef<string>(undefined);
  const { data, errors, loading, reload } = useLiveQuery(
    NodePageDocument,
    { id },
    { topics: ['node', 'host'], onlyIds: hostId.current ? [id, hostId.current] : undefined },
  );
  hostId.current = data?.node?.host?.id;
  const { problems } = useSituation();
  const openDialog = useDialog();
  const checkPermission = usePermission();
  const node = data?.node;
  const menu = useNodeMenu(node ? [node] : []);
  useActionFromUrl(nodeActions, {
    isTargetLoaded: node != null,
    start: (name) =>
      node && openDialog((close) => <NodeActionDialog name={name} nodes={[node]} onClose={close} />),
  });
  if (loading) return <Loading what="the node" />;
  if (!node)
    return (
      <Page
        title="Node not found"
        breadcrumbs={path}
        text="It was removed from its swarm, or you cannot see it."
      >
        <ErrorList errors={errors} onRetry={reload} />
        <Link className="b" href={`/activity?target=${id}`}>
          Show its history
        </Link>
      </Page>
    );
  const [stateName, stateText] = getNodeState(node);
  const { host, labels, managerStatus, status, platform, resources } = node;
  const isDown = status.state === 'DOWN';
  const toggleAction = node.availability === 'ACTIVE' ? 'pause' : 'activate';
  const plugins = node.plugins
    .filter(({ type }) => type === 'Volume' || type === 'Network')
    .map(({ name }) => name);
  const nodeProblems = problems.filter(({ subject }) => subject.id === node.id || subject.id === host?.id);
  return (
    <Page
      title={node.hostname}
      breadcrumbs={path}
      text={
        <>
          <State is={stateName}>{stateText}</State>
          {node.downSince && (
            <>
              {' '}
              for <TimeSpan at={node.downSince} />
            </>
          )}
          . {describeNodeRole(node)}, in the swarm for <TimeSpan at={node.joinedAt} />.
        </>
      }
      actions={
        <>
          <Button
            icon={toggleAction === 'pause' ? 'pause' : 'play'}
            disabledReason={checkPermission('node:availability')}
            onClick={() =>
              openDialog((close) => <NodeActionDialog name={toggleAction} nodes={[node]} onClose={close} />)
            }
          >
            {toggleAction === 'pause' ? 'Pause' : 'Activate'}
          </Button>
          <Button
            icon="edit"
            disabledReason={checkPermission('node:label')}
            onClick={() => openDialog((close) => <LabelsDialog nodes={[node]} onClose={close} />)}
          >
            Edit labels
          </Button>
          <Menu label={`Actions for ${node.hostname}`} items={menu} />
        </>
      }
    >
      <ProblemsSection problems={nodeProblems} />
      {!isDown && <NodeUsage id={node.id} cpus={resources.cpus} />}
      <div className="split">
        <div>
          {isDown && <NodeRecoveryGuide address={status.address} hasAgent={host?.status === 'CONNECTED'} />}
          <NodeLastChanges id={node.id} />
          <NodeTasks id={node.id} cluster={node.cluster.id} isDown={isDown} />
          <NodeHistory id={node.id} />
        </div>
        <aside>
          <Section title="Labels">
            {labels.length === 0 ? (
              <p className="quiet">None.</p>
            ) : (
              <div className="tags">
                {labels.map((label) => (
                  <span key={label.key} className="tag">
                    {formatLabel(label)}
                  </span>
                ))}
              </div>
            )}
          </Section>
          <Section title="Machine">
            <DescriptionList
              facts={{
                Address: status.address,
                Engine: node.engineVersion,
                System: host?.engine?.operatingSystem ?? platform.os,
                Architecture: platform.architecture,
                Kernel: host?.engine?.kernelVersion,
                Size: `${resources.cpus} cores, ${formatBytes(resources.memoryBytes)}`,
                Agent: host ? <Link href={`/hosts/${host.id}`}>{formatEnum(host.status)}</Link> : 'none',
                Votes:
                  managerStatus &&
                  (managerStatus.leader ? 'yes, leads' : formatEnum(managerStatus.reachability)),
                Joined: <Timestamp at={node.joinedAt} />,
                Message: status.message || null,
                'Engine labels': node.engineLabels.map(formatLabel).join(', ') || null,
                Plugins: plugins.join(', ') || null,
                Id: <code>{node.id}</code>,
              }}
            />
          </Section>
        </aside>
      </div>
    </Page>
  );
};
