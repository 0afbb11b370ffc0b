// Folds the minor effects of a change that involves data, so that its dialog shows first what happens to the data.
import { ImpactTable, type ServiceImpact } from '../impact/impact-table.tsx';
import { FindingList } from './finding-list.tsx';
import type { CodedFinding } from './group-findings.ts';
import { groupFindings } from './group-findings.ts';
import { dataCodes } from './risks.ts';

type Effects = { services: readonly ServiceImpact[]; findings: readonly CodedFinding[] };

/** Any other warning stays visible, also one of a newer server. */
const minorCodes: ReadonlySet<string> = new Set([
  'COPY_LOSES_METADATA',
  'GLOBAL_STOPS',
  'MOVE_DOWNTIME',
  'NO_HEALTH_CHECK',
  'PREVIEW_INCOMPLETE',
  'RESTART_BLOCKED',
  'SERVICE_GAP',
]);

/** @returns `minor` is null if the change involves no data, and nothing is folded. */
export const splitEffects = (all: Effects, movesData: boolean): { main: Effects; minor: Effects | null } => {
  if (!movesData && !all.findings.some(({ code }) => dataCodes.has(code))) return { main: all, minor: null };
  // If no service was predicted, PREVIEW_INCOMPLETE can mean that the risks to data are unknown.
  const isMinor = ({ code, isRisk }: CodedFinding): boolean =>
    !isRisk && minorCodes.has(code) && (code !== 'PREVIEW_INCOMPLETE' || all.services.length > 0);
  const findings = all.findings.filter((finding) => !isMinor(finding));
  const names = new Set(findings.flatMap(({ subjects }) => subjects.map(({ name }) => name)));
  const isMain = ({ name, fate }: ServiceImpact): boolean =>
    fate === 'LEAVES_DATA' || fate === 'UNPLACEABLE' || names.has(name);
  return {
    main: { services: all.services.filter(isMain), findings },
    minor: {
      services: all.services.filter((service) => !isMain(service)),
      findings: all.findings.filter(isMinor),
    },
  };
};

export const MinorEffects = ({ effects, clusterId }: { effects: Effects; clusterId: string | undefined }) => {
  if (effects.services.length + effects.findings.length === 0) return null;
  const { services, general } = groupFindings(effects.findings);
  const losesMetadata = general.some(({ code }) => code === 'COPY_LOSES_METADATA');
  return (
    <details className="past">
      <summary>Details{losesMetadata && ': ACLs are not copied'}</summary>
      <div className="group">
        <ImpactTable label="Other effects" impact={effects} findings={services} />
        <FindingList findings={general} clusterId={clusterId} />
      </div>
    </details>
  );
};
