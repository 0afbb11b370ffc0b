// Shows what a change means for each service, the worst first.
import { type ReactNode, useState } from 'react';
import type { ServiceFate } from '../../generated/documents.ts';
import type { ServiceFindings } from '../actions/group-findings.ts';
import { describeCopy, formatDowntime, type PlannedMove } from '../local-data/planned-moves.ts';
import { Button } from '../ui/button.tsx';
import { capitalize } from '../ui/format.ts';
import { State, type StateName } from '../ui/state.tsx';

export type ServiceImpact = {
  serviceId: string;
  name: string;
  fate: ServiceFate;
  isCertain: boolean;
  summary: string;
  tasksStopping?: number;
  likelyNodes: readonly string[];
};

const fates: Record<ServiceFate, { state: StateName; label: string; uncertainLabel?: string }> = {
  UNAFFECTED: { state: 'ok', label: 'Unaffected' },
  DEGRADED: { state: 'warn', label: 'Degraded' },
  INTERRUPTED: { state: 'warn', label: 'Interrupted' },
  UNPLACEABLE: { state: 'bad', label: 'Cannot be placed', uncertainLabel: 'May not be placed' },
  LEAVES_DATA: { state: 'bad', label: 'Leaves local data', uncertainLabel: 'May leave local data' },
};

const collapsedRows = 8;

type Row = {
  name: string;
  impact: ServiceImpact | undefined;
  findings: ServiceFindings | undefined;
  move: PlannedMove | undefined;
};

const hasRisk = ({ findings }: Row): boolean => findings?.notes.some(({ isRisk }) => isRisk) ?? false;

/** The plan says more briefly what the warning MOVE_DOWNTIME says. */
const MoveImpact = ({ row: { findings }, move }: { row: Row; move: PlannedMove }) => (
  <>
    <State is="ok">{describeCopy(move)}</State>
    <small>Down for {formatDowntime(move)}</small>
    {findings?.notes.map(({ code, text, isRisk }) => (
      <div key={text} data-code={code}>
        {isRisk ? <State is="bad">{capitalize(text)}</State> : <small>{capitalize(text)}</small>}
      </div>
    ))}
  </>
);

/** The first line has the state. It is the fate, unless a warning explains that in more detail. */
const Impact = ({ row, isDataListed }: { row: Row; isDataListed: boolean }) => {
  const { impact, findings } = row;
  const notes = findings?.notes ?? [];
  const fate = impact && fates[impact.fate];
  const state = hasRisk(row) ? 'bad' : (fate?.state ?? 'warn');
  const showsFate = impact && fate && !notes.some(({ explainsFate }) => explainsFate);
  // A service that only gains tasks, such as a new one, is not unaffected.
  const onlyStarts = impact?.fate === 'UNAFFECTED' && impact.tasksStopping === 0;
  const expectedNodes = impact?.likelyNodes.length ? `Expected on ${impact.likelyNodes.join(', ')}` : null;
  return (
    <>
      {showsFate && onlyStarts && (
        <>
          <State is={state}>{impact.summary}</State>
          {expectedNodes && <small>{expectedNodes}</small>}
        </>
      )}
      {showsFate && !onlyStarts && (
        <>
          <State is={state}>{(!impact.isCertain && fate.uncertainLabel) || fate.label}</State>
          {!(isDataListed && impact.fate === 'LEAVES_DATA') && (
            <small>
              {impact.summary}
              {expectedNodes && `. ${expectedNodes}`}
            </small>
          )}
        </>
      )}
      {notes.map(({ code, text, isRisk }, index) => (
        <div key={text} data-code={code}>
          {isRisk || (index === 0 && !showsFate) ? (
            <State is={state}>{capitalize(text)}</State>
          ) : (
            <small>{capitalize(text)}</small>
          )}
        </div>
      ))}
    </>
  );
};

/** @param findings the warnings about each service, by its name. */
export const ImpactTable = ({
  impact,
  findings = new Map(),
  moves = [],
  label = 'Impact on services',
  isBrief = false,
  isDataListed = false,
  renderRemedy,
}: {
  impact: { services: readonly ServiceImpact[] | null } | null;
  findings?: ReadonlyMap<string, ServiceFindings>;
  moves?: readonly PlannedMove[];
  label?: string;
  /** Shows every row, and leaves the column titles to screen readers. */
  isBrief?: boolean;
  /** Whether a warning below the table names the data that stays behind. */
  isDataListed?: boolean;
  renderRemedy?: (findings: ServiceFindings) => ReactNode;
}) => {
  const [isExpanded, setExpanded] = useState(false);
  const impacts = new Map(impact?.services?.map((service) => [service.name, service]));
  const rows = [
    ...new Set([...moves.flatMap(({ services }) => services), ...impacts.keys(), ...findings.keys()]),
  ]
    .map(
      (name): Row => ({
        name,
        impact: impacts.get(name),
        findings: findings.get(name),
        move: moves.find(({ services }) => services.includes(name)),
      }),
    )
    .sort((a, b) => Number(hasRisk(b)) - Number(hasRisk(a)));
  if (rows.length === 0) return null;
  // A risk that the user confirms is never hidden.
  const shown = rows.filter((row, index) => isBrief || isExpanded || index < collapsedRows || hasRisk(row));
  const remedies = shown.map(({ findings }) => findings && renderRemedy?.(findings));
  const hasRemedies = remedies.some(Boolean);
  return (
    <div>
      <table className="t impact services" aria-label={label}>
        <thead className={isBrief ? 'sr' : undefined}>
          <tr>
            <th>Service</th>
            <th>Impact</th>
            {hasRemedies && (
              <th>
                <span className="sr">Remedy</span>
              </th>
            )}
          </tr>
        </thead>
        <tbody>
          {shown.map((row, index) => (
            <tr key={row.name} data-fate={row.impact?.fate}>
              <td>
                <b>{row.name}</b>
              </td>
              <td>
                {row.move ? (
                  <MoveImpact row={row} move={row.move} />
                ) : (
                  <Impact row={row} isDataListed={isDataListed} />
                )}
              </td>
              {hasRemedies && <td className="remedies">{remedies[index]}</td>}
            </tr>
          ))}
        </tbody>
      </table>
      {shown.length < rows.length && (
        <p className="after">
          <Button onClick={() => setExpanded(true)}>Show all {rows.length} services</Button>
        </p>
      )}
    </div>
  );
};
