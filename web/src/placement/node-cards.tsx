// A grid of cards, each with a node's state and the services on it.
import './placement.css';
import { type ReactNode, useState } from 'react';
import { Link } from 'wouter';
import { Button } from '../ui/button.tsx';
import { plural } from '../ui/format.ts';
import { type StateName, urgencyRanks } from '../ui/state.tsx';
import { countTasks } from './group-tasks.ts';
import { ServiceChips } from './service-chips.tsx';
import type { LivePlacement } from './use-placement.ts';

export type NodeCard = {
  id: string;
  name: string;
  /** Null if the viewer cannot open the node. */
  href: string | null;
  /** Colours the card, and decides which cards of a long grid come first. */
  tone: StateName;
  state?: ReactNode;
  /** A line of text below the name. */
  caption?: ReactNode;
  footer?: ReactNode;
};

/** The number of cards that a page renders at first. It fills the rows of a grid with up to five columns. */
export const cardsPerPage = 60;

const hasSelectedService = ({ byNode, selected }: LivePlacement, id: string): boolean =>
  selected !== null && (byNode.get(id)?.services.some(({ service }) => service.id === selected.id) ?? false);

const Card = ({ card, placement }: { card: NodeCard; placement: LivePlacement }) => {
  const { id, name, href, tone, state, caption, footer } = card;
  const entries = placement.byNode.get(id)?.services ?? [];
  const taskCount = countTasks(entries);
  return (
    <li
      className="node-card"
      data-node={name}
      data-tone={tone}
      data-highlighted={hasSelectedService(placement, id) || undefined}
    >
      <div className="node-card-head">
        <b title={name}>{href ? <Link href={href}>{name}</Link> : name}</b>
        {state}
      </div>
      <div className="node-card-caption">
        <span>{caption}</span>
        {taskCount > 0 && <span className="nowrap">{plural(taskCount, 'task')}</span>}
      </div>
      {entries.length > 0 ? (
        <ServiceChips label={`Services on ${name}`} entries={entries} placement={placement} />
      ) : (
        <p className="no-tasks">
          {placement.isComplete && !placement.isStale ? 'No tasks' : 'No known tasks'}
        </p>
      )}
      {footer && <div className="node-card-foot">{footer}</div>}
    </li>
  );
};

/**
 * Cards keep their order, so that the picture stays still. A grid with more than `pageSize` cards instead begins
 * with the nodes of the highlighted service and those that need attention, and says how many it leaves out.
 */
export const NodeCards = ({
  label,
  cards,
  placement,
  pageSize = cardsPerPage,
}: {
  label: string;
  cards: readonly NodeCard[];
  placement: LivePlacement;
  pageSize?: number;
}) => {
  const [extraCount, setExtraCount] = useState(0);
  const getRank = ({ id, tone }: NodeCard): number =>
    urgencyRanks[tone] + (hasSelectedService(placement, id) ? 0 : 10);
  const visible =
    cards.length <= pageSize
      ? cards
      : cards
          .map((card) => ({ card, rank: getRank(card) }))
          .sort((a, b) => a.rank - b.rank)
          .slice(0, pageSize + extraCount)
          .map(({ card }) => card);
  return (
    <>
      <ul className="node-cards" aria-label={label}>
        {visible.map((card) => (
          <Card key={card.id} card={card} placement={placement} />
        ))}
      </ul>
      {visible.length < cards.length && (
        <p className="more-cards">
          <Button onClick={() => setExtraCount(extraCount + 2 * cardsPerPage)}>Show more</Button>
          Showing {visible.length} of {cards.length} nodes.{' '}
          {placement.selected ? `Those with ${placement.selected.name}` : 'Those that need attention'} come
          first.
        </p>
      )}
    </>
  );
};
