// The second view of the Nodes page: a card for each node with the services on it, grouped by role or label.
import { useState } from 'react';
import { ObservedState, StaleBanner, useStaleSince } from '../frame/staleness.tsx';
import { countTasks } from '../placement/group-tasks.ts';
import { cardsPerPage, type NodeCard, NodeCards } from '../placement/node-cards.tsx';
import { PlacementView } from '../placement/placement-view.tsx';
import { usePlacement } from '../placement/use-placement.ts';
import { Button } from '../ui/button.tsx';
import { plural } from '../ui/format.ts';
import { Section } from '../ui/page.tsx';
import { State } from '../ui/state.tsx';
import { TimeSpan } from '../ui/time.tsx';
import { useQueryParam } from '../ui/use-query-param.ts';
import { groupMachines, labelGroupingPrefix, listLabelKeys } from './group-machines.ts';
import { describeNodeRole, formatLabel, listUserLabels } from './state.ts';
import type { MachineRow } from './use-machines.ts';

/** A label can have another value on each node. */
const groupsPerPage = 20;
const minCardsPerGroup = 12;
const maxCaptionLabels = 2;

/** Leaves out the label that the heading of the group shows. */
const describeMachine = ({ node, address, reason }: MachineRow, groupTitle: string): string => {
  if (!node) return address ?? '';
  const labels = listUserLabels(node)
    .map(formatLabel)
    .filter((label) => label !== groupTitle);
  const more = labels.length > maxCaptionLabels ? [`+${labels.length - maxCaptionLabels}`] : [];
  const details = reason ? [`“${reason}”`] : [...labels.slice(0, maxCaptionLabels), ...more];
  return [describeNodeRole(node), ...details].join(' · ');
};

const toCard = (machine: MachineRow, groupTitle: string): NodeCard => {
  const { id, name, node } = machine;
  const [is, text] = machine.state;
  return {
    id,
    name,
    href: `/nodes/${id}`,
    tone: is,
    state: node ? (
      <ObservedState of="nodes" is={is}>
        {text}
        {node.downSince && (
          <>
            {' '}
            for <TimeSpan at={node.downSince} />
          </>
        )}
      </ObservedState>
    ) : (
      <State is={is}>{text}</State>
    ),
    caption: describeMachine(machine, groupTitle),
  };
};

/** @param visibleMachines those of `machines` that match the page's filter. */
export const WhatRunsWhere = ({
  clusterId,
  machines,
  visibleMachines,
}: {
  clusterId: string;
  machines: readonly MachineRow[];
  visibleMachines: readonly MachineRow[];
}) => {
  const placement = usePlacement(clusterId, machines);
  const areNodesStale = useStaleSince('nodes') !== null;
  const [groupLimit, setGroupLimit] = useState(groupsPerPage);
  const [requestedGrouping, setGrouping] = useQueryParam('group');
  const groupings = [
    ['', 'Group by role'],
    ...listLabelKeys(machines).map((key) => [`${labelGroupingPrefix}${key}`, `Group by ${key}`]),
    ['none', 'No groups'],
  ];
  const grouping = groupings.some(([value]) => value === requestedGrouping) ? requestedGrouping : '';
  const groups = groupMachines(visibleMachines, grouping);
  const largeGroupCount = groups.filter((group) => group.machines.length > minCardsPerGroup).length;
  const pageSize =
    visibleMachines.length <= cardsPerPage || largeGroupCount <= 1 ? cardsPerPage : minCardsPerGroup;
  return (
    <>
      {!areNodesStale && <StaleBanner services={placement.services ?? []} />}
      <PlacementView
        placement={placement}
        controls={
          <select
            aria-label="Group nodes"
            value={grouping}
            onChange={({ currentTarget: { value } }) => setGrouping(value)}
          >
            {groupings.map(([value, title]) => (
              <option key={value} value={value}>
                {title}
              </option>
            ))}
          </select>
        }
      >
        {groups.slice(0, groupLimit).map(({ title, machines: members }) => {
          const tasks = countTasks(members.flatMap(({ id }) => placement.byNode.get(id)?.services ?? []));
          const size = plural(members.length, members[0]?.node ? 'node' : 'host');
          return (
            <Section key={title} title={title} text={tasks > 0 ? `${size}, ${plural(tasks, 'task')}` : size}>
              <NodeCards
                label={title}
                cards={members.map((machine) => toCard(machine, title))}
                placement={placement}
                pageSize={pageSize}
              />
            </Section>
          );
        })}
        {groups.length > groupLimit && (
          <p className="more-cards">
            <Button onClick={() => setGroupLimit(groupLimit + groupsPerPage)}>Show more groups</Button>
            Showing {groupLimit} of {groups.length} groups.
          </p>
        )}
      </PlacementView>
    </>
  );
};
