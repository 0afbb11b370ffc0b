// The menu of actions on machines. When it opens, dry runs determine which node actions are possible.
import { findActionRefusal } from '../actions/find-action-refusal.ts';
import { useCluster } from '../frame/cluster.ts';
import { useSituation } from '../frame/situation.tsx';
import { CreateSwarmDialog } from '../hosts/create-swarm-dialog.tsx';
import { ReleaseDialog, RenameDialog } from '../hosts/host-dialogs.tsx';
import { JoinDialog } from '../hosts/join-dialog.tsx';
import ReplaceDialog from '../hosts/replace-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { NodeMaintenanceDialog } from '../maintenance/node-dialog.tsx';
import { StartMaintenanceDialog } from '../maintenance/start-dialog.tsx';
import { PreflightDialog } from '../readiness/check-dialog.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import type { MenuItem } from '../ui/menu.tsx';
import { getHosts, getNodes, isOutsideSwarm, type Machine } from './machine.ts';
import { NodeActionDialog } from './node-action-dialog.tsx';
import { createNodeAction, findNodeActionBlocker, type NodeActionName, nodeActions } from './node-actions.ts';
import { listRemovalOptions, RemovalDialog } from './removal-dialog.tsx';
import type { NodeSummary } from './state.ts';

export const getWhatIfHref = (nodes: readonly NodeSummary[]): string =>
  `/nodes/what-if?${new URLSearchParams({ lose: nodes.map(({ id }) => id).join(), cluster: nodes[0]?.cluster.id ?? '' })}`;

/** @param lockReason disables the actions that change the availability or the role. */
export const useMachineMenu = (
  machines: readonly Machine[],
  lockReason: string | null = null,
): (MenuItem | null)[] => {
  const request = useRequest();
  const openDialog = useDialog();
  const hasCluster = useCluster() !== null;
  const allNodes = getNodes(machines);
  // A superseded node can only be removed.
  const nodes = allNodes.filter(({ isSuperseded }) => !isSuperseded);
  const cluster = useSituation().clusters.find(({ id }) => id === nodes[0]?.cluster.id);
  const checkPermission = usePermission(wholeCluster(allNodes[0]?.cluster.id));
  const hosts = getHosts(machines);
  const freeHosts = getHosts(machines.filter(isOutsideSwarm));
  const [firstFreeHost, ...otherFreeHosts] = freeHosts;
  const onlyHost = machines.length === 1 ? hosts[0] : undefined;
  const onlyNode = nodes.length === 1 ? nodes[0] : undefined;
  const removalErrors = listRemovalOptions(machines).map(({ permission }) => checkPermission(permission));

  const toNodeItem = (name: NodeActionName): MenuItem => ({
    title: nodeActions[name].title,
    text: nodeActions[name].text,
    disabledReason:
      checkPermission(nodeActions[name].permission) ??
      lockReason ??
      findNodeActionBlocker(name, nodes) ??
      (() => findActionRefusal(createNodeAction(name, { request, nodes }))),
    onChoose: () => openDialog((close) => <NodeActionDialog name={name} nodes={nodes} onClose={close} />),
  });

  const groups: (MenuItem | false | null | undefined)[][] = [
    [
      onlyHost &&
        onlyHost.status !== 'CONNECTED' && {
          title: 'Replace',
          text: 'A new host takes its place',
          disabledReason: checkPermission('host:update'),
          onChoose: () => openDialog((close) => <ReplaceDialog hostId={onlyHost.id} onClose={close} />),
        },
    ],
    [
      ...(nodes.length > 0 ? (['activate', 'pause', 'drain'] as const).map(toNodeItem) : []),
      cluster && {
        title: 'Start maintenance',
        text: 'To update or reboot; data stays in place',
        disabledReason: checkPermission('maintenance:run'),
        onChoose: () =>
          openDialog((close) =>
            onlyNode ? (
              <NodeMaintenanceDialog node={onlyNode} onClose={close} />
            ) : (
              <StartMaintenanceDialog cluster={cluster} nodes={nodes.map(({ id }) => id)} onClose={close} />
            ),
          ),
      },
    ],
    nodes.length > 0 ? (['promote', 'demote'] as const).map(toNodeItem) : [],
    firstFreeHost
      ? [
          hasCluster && {
            title: 'Join swarm',
            text: 'As a worker or a manager',
            disabledReason: checkPermission('host:join'),
            onChoose: () => openDialog((close) => <JoinDialog hosts={freeHosts} onClose={close} />),
          },
          {
            title: 'Create swarm',
            text: `With ${firstFreeHost.name} as the first manager`,
            disabledReason: checkPermission('cluster:init'),
            onChoose: () =>
              openDialog((close) => (
                <CreateSwarmDialog hosts={[firstFreeHost, ...otherFreeHosts]} onClose={close} />
              )),
          },
        ]
      : [],
    [
      hosts.length > 0 && {
        title: 'Check readiness',
        disabledReason: checkPermission('host:preflight'),
        onChoose: () =>
          openDialog((close) => <PreflightDialog hostIds={hosts.map(({ id }) => id)} onClose={close} />),
      },
      onlyHost && {
        title: 'Rename',
        disabledReason: checkPermission('host:update'),
        onChoose: () => openDialog((close) => <RenameDialog host={onlyHost} onClose={close} />),
      },
      onlyHost?.quarantine && {
        title: 'Release from quarantine',
        disabledReason: checkPermission('host:enrol'),
        onChoose: () => openDialog((close) => <ReleaseDialog host={onlyHost} onClose={close} />),
      },
    ],
    [
      allNodes.length > 0 && {
        title: nodeActions.decommission.title,
        text: nodeActions.decommission.text,
        disabledReason: checkPermission(nodeActions.decommission.permission),
        onChoose: () =>
          openDialog((close) => <NodeActionDialog name="decommission" nodes={allNodes} onClose={close} />),
      },
      removalErrors.length > 0 && {
        title: 'Advanced removal…',
        text: 'Leave, remove, forget or revoke',
        isRisky: true,
        disabledReason: removalErrors.includes(null) ? null : (removalErrors[0] ?? null),
        onChoose: () => openDialog((close) => <RemovalDialog machines={machines} onClose={close} />),
      },
    ],
  ];
  return groups
    .map((group) => group.flatMap((item) => item || []))
    .filter((group) => group.length > 0)
    .flatMap((group, index) => (index === 0 ? group : [null, ...group]));
};
