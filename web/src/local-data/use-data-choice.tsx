// The part of a decommission's dialog that decides which data moves and which stays.
import { type ReactNode, useState } from 'react';
import type { SaferAlternative } from '../actions/dry-run-result.tsx';
import { listFindings } from '../actions/group-findings.ts';
import type { LiveOperation } from '../live/store.ts';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Checkbox } from '../ui/field.tsx';
import type { FindingStep } from '../ui/finding.ts';
import { StayingData } from './staying-data.tsx';

type DataChoice = {
  input: { moveData?: true; leaveData?: string[] };
  fields: ReactNode;
  getAlternative: (dryRun: LiveOperation) => SaferAlternative | null;
  renderResult: (dryRun: LiveOperation) => ReactNode;
};

const movesData = ({ flags }: FindingStep): boolean => flags === '--move-data';

export const useDataChoice = (clusterId: string | undefined, movesAtFirst: boolean): DataChoice => {
  const [isMoving, setMoving] = useState(movesAtFirst);
  const [left, setLeft] = useState<readonly string[]>([]);
  const permissionError = usePermission()('volume:move', wholeCluster(clusterId));
  return {
    input: isMoving ? { moveData: true, leaveData: [...left] } : {},
    fields: isMoving && (
      <div className="group">
        <Checkbox label="Move the volumes to other nodes first" isOn onChange={setMoving} />
        {left.map((name) => (
          <Checkbox
            key={name}
            label={`Leave the data of ${name}`}
            isOn
            onChange={() => setLeft(left.filter((other) => other !== name))}
          />
        ))}
      </div>
    ),
    getAlternative: (dryRun) =>
      listFindings(dryRun).some(({ nextSteps }) => nextSteps.some(movesData))
        ? {
            title: 'Take the data along',
            text: 'Skep first copies the volumes to other nodes.',
            button: 'Move the data',
            isPreferred: permissionError === null,
            disabledReason: permissionError,
            replaces: { matches: movesData, label: 'Keep the data' },
            onChoose: () => setMoving(true),
          }
        : null,
    renderResult: ({ failure }) =>
      failure?.code === 'NOT_MOVABLE' && failure.subjects.length > 0 ? (
        <StayingData
          failure={failure}
          clusterId={clusterId}
          onLeave={(name) => setLeft([...new Set([...left, name])])}
        />
      ) : null,
  };
};
