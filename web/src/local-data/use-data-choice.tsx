// The part of a decommission's dialog that decides which data moves and which stays.

import { type ReactNode, useState } from 'react';
import type { SaferAlternative } from '../actions/dry-run-result.tsx';
import { listFindings } from '../actions/group-findings.ts';
import type { LiveOperation } from '../live/store.ts';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Checkbox } from '../ui/field.tsx';
import type { FindingStep } from '../ui/finding.ts';
import { listPlannedMoves } from './planned-moves.ts';
import { StayingData } from './staying-data.tsx';
import { useConstraintChoice } from './use-constraint-choice.tsx';

type DataChoice = {
  input: { moveData?: true; leaveData?: string[]; replaceConstraints?: true };
  fields: ReactNode;
  optionFields: ReactNode;
  getAlternative: (dryRun: LiveOperation) => SaferAlternative | null;
  renderObstacle: (dryRun: LiveOperation) => ReactNode;
};

const movesData = ({ flags }: FindingStep): boolean => flags === '--move-data';

/** @param canMove whether the nodes can still be read. If so, their data moves unless the user declines. */
export const useDataChoice = (clusterId: string | undefined, canMove: boolean): DataChoice => {
  const permissionError = usePermission()('volume:move', wholeCluster(clusterId));
  const [isMoving, setMoving] = useState(canMove && permissionError === null);
  const [left, setLeft] = useState<readonly string[]>([]);
  const constraints = useConstraintChoice();
  return {
    input: isMoving ? { moveData: true, leaveData: [...left], ...constraints.input } : {},
    fields: isMoving && constraints.field,
    optionFields: (
      <>
        {permissionError === null && (
          <Checkbox label="Move the data to other nodes first" isOn={isMoving} onChange={setMoving} />
        )}
        {isMoving &&
          left.map((name) => (
            <Checkbox
              key={name}
              label={`Give up the data of ${name}`}
              isOn
              onChange={() => setLeft(left.filter((other) => other !== name))}
            />
          ))}
      </>
    ),
    getAlternative: (dryRun) =>
      listFindings(dryRun).some(({ nextSteps }) => nextSteps.some(movesData))
        ? {
            title: 'Take the data along',
            text: 'Skep first copies the volumes to other nodes.',
            button: 'Move the data',
            isPreferred: permissionError === null,
            disabledReason: permissionError,
            replaces: movesData,
            onChoose: () => setMoving(true),
          }
        : null,
    renderObstacle: (dryRun) =>
      dryRun.failure?.code === 'NOT_MOVABLE' && dryRun.failure.subjects.length > 0 ? (
        <StayingData
          failure={dryRun.failure}
          moves={listPlannedMoves(dryRun)}
          alternative={constraints.getAlternative(dryRun)}
          clusterId={clusterId}
          onLeave={(name) => setLeft([...new Set([...left, name])])}
        />
      ) : null,
  };
};
