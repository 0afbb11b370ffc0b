// Shows what a change means for each service, the worst first.
import { type ReactNode, useState } from 'react';
import type { ServiceFate } from '../../generated/documents.ts';
import type { ServiceFindings } from '../actions/group-findings.ts';
import { describeCopy, formatDowntime, type PlannedMove } from '../local-data/planned-moves.ts';
import { Button } from '../ui/button.tsx';
import { capitalize } from '../ui/format.ts';
import { State, type StateName } from '../ui/state.tsx';

type ServiceImpact = {
  serviceId: string;
  name: string;
  fate: ServiceFate;
  isCertain: boolean;
  summary: string;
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
    <div data-code="MOVE_DOWNTIME">
      <State is="warn">Down for {formatDowntime(move)}</State>
    </div>
    <small>{describeCopy(move)}</small>
    {findings?.notes
      .filter(({ code }) => code !== 'MOVE_DOWNTIME')
      .map(({ code, text, isRisk }) => (
        <div key={text} data-code={code}>
          {isRisk ? <State is="bad">{capitalize(text)}</State> : <small>{capitalize(text)}</small>}
        </div>
      ))}
  </>
);

/** The first line has the state. It is the fate, unless a warning explains that in more detail. */
const Impact = ({ row }: { row: Row }) => {
  const { impact, findings } = row;
  const notes = findings?.notes ?? [];
  const fate = impact && fates[impact.fate];
  const state = hasRisk(row) ? 'bad' : (fate?.state ?? 'warn');
  const showsFate = impact && fate && !notes.some(({ explainsFate }) => explainsFate);
  return (
    <>
      {showsFate && (
        <>
          <State is={state}>{(!impact.isCertain && fate.uncertainLabel) || fate.label}</State>
          <small>
            {impact.summary}
            {impact.likelyNodes.length > 0 && `. Expected on ${impact.likelyNodes.join(', ')}`}
          </small>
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
  renderRemedy,
}: {
  impact: { services: readonly ServiceImpact[] | null } | null;
  findings?: ReadonlyMap<string, ServiceFindings>;
  moves?: readonly PlannedMove[];
  renderRemedy?: (findings: ServiceFindings) => ReactNode;
}) => {
  const [isExpanded, setExpanded] = useState(false);
  const impacts = new Map(impact?.services?.map((service) => [service.name, service]));
  const rows = [...new Set([...impacts.keys(), ...findings.keys()])]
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
  const shown = rows.filter((row, index) => isExpanded || index < collapsedRows || hasRisk(row));
  const hasRemedies = shown.some((row) => row.findings?.remedies.length);
  return (
    <div>
      <table className="t impact services" aria-label="Impact on services">
        <thead>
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
          {shown.map((row) => (
            <tr key={row.name} data-fate={row.impact?.fate}>
              <td>
                <b>{row.name}</b>
              </td>
              <td>{row.move ? <MoveImpact row={row} move={row.move} /> : <Impact row={row} />}</td>
              {hasRemedies && <td className="remedies">{row.findings && renderRemedy?.(row.findings)}</td>}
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
