// Sorts the safety checks and warnings of an operation by service, so that each risk is stated once.
import { requiresConfirmation } from '../../../shared/confirmation.ts';
import { maxSubjects } from '../../../shared/max-subjects.ts';
import {
  canRunStep,
  type Finding,
  type FindingStep,
  type FindingSubject,
  uniqueSteps,
} from '../ui/finding.ts';

type OperationFindings = {
  guards: readonly (Required<Finding> & { guard: string })[];
  warnings: readonly (Required<Finding> & { code: string })[];
};

/** `isRisk` means that the user has to confirm it. */
export type CodedFinding = Required<Finding> & {
  code: string;
  isGuard: boolean;
  isRisk: boolean;
  /** Its title says enough, or the rows of services already state its risk, so its subjects are folded. */
  isFolded?: boolean;
};
/** `explainsFate` means that the note says what the summary of the service's impact would say. */
type ServiceNote = Pick<CodedFinding, 'code' | 'isGuard' | 'isRisk'> & {
  text: string;
  explainsFate: boolean;
};
export type ServiceFindings = { subject: FindingSubject; notes: ServiceNote[]; remedies: FindingStep[] };

export type FindingGroups = {
  /** By the name of the service. */
  services: Map<string, ServiceFindings>;
  /** The findings that are not about single services. */
  general: CodedFinding[];
  /** The steps that avoid a risk and are not a button in its row. */
  safeSteps: FindingStep[];
};

/** Several checks report these risks, each with a code of its own. */
const riskByCode: Readonly<Record<string, string>> = {
  LOCAL_DATA: 'data',
  DATA_STAYS: 'data',
  PROTECTED_DATA: 'data',
  WORKLOAD_INCOMPLETE: 'outage',
  SERVICE_STOPS: 'outage',
  PINNED_SERVICE: 'outage',
  UNPLACEABLE: 'outage',
  SERVICE_GAP: 'outage',
  GLOBAL_STOPS: 'outage',
};
const getRisk = (code: string): string => riskByCode[code] ?? code;

/** One check can find several things about a service, such as data on two nodes. */
const repeats = (note: ServiceNote, earlier: ServiceNote): boolean =>
  note.text === earlier.text ||
  (getRisk(note.code) === getRisk(earlier.code) &&
    (getRisk(note.code) === 'outage' || note.code !== earlier.code || note.isGuard !== earlier.isGuard));

/** The safety checks and warnings about the loss or corruption of data. */
export const dataCodes: ReadonlySet<string> = new Set([
  'LOCAL_DATA',
  'ANONYMOUS_DATA',
  'TWO_WRITERS',
  'DATA_STAYS',
  'PROTECTED_DATA',
]);

/** The downtime of a move is part of the plan that its dialog shows, so the dialog's button confirms it. */
export const needsConsent = (warning: { code: string }): boolean =>
  requiresConfirmation(warning) && warning.code !== 'MOVE_DOWNTIME';

/** Lists the safety checks first, then the warnings to confirm, then the rest. */
export const listFindings = ({ guards, warnings }: OperationFindings): CodedFinding[] =>
  [
    ...guards.map((guard) => ({ ...guard, code: guard.guard, isGuard: true, isRisk: true })),
    ...warnings.map((warning) => ({ ...warning, isGuard: false, isRisk: needsConsent(warning) })),
  ].sort((a, b) => Number(b.isRisk) - Number(a.isRisk));

const addToService = (
  services: Map<string, ServiceFindings>,
  { code, isGuard, isRisk, subjects, nextSteps }: CodedFinding,
  subject: FindingSubject,
): void => {
  const service = services.get(subject.name) ?? { subject, notes: [], remedies: [] };
  services.set(subject.name, service);
  const note = { code, isGuard, isRisk, text: subject.detail ?? '', explainsFate: code in riskByCode };
  if (!service.notes.some((earlier) => repeats(note, earlier))) service.notes.push(note);
  const steps = [subject.nextStep ?? [], subjects.length === 1 ? nextSteps : []].flat();
  service.remedies = uniqueSteps([...service.remedies, ...steps]);
};

const isServiceRow = ({ kind, detail }: FindingSubject): boolean => kind === 'SERVICE' && detail !== null;

/** A minor warning that says the same about several services is listed once, instead of in each row. */
const isSharedNote = ({ code, isRisk, subjects }: CodedFinding): boolean =>
  !isRisk &&
  !(code in riskByCode) &&
  subjects.length > 1 &&
  subjects.every(({ detail, nextStep }) => detail && detail === subjects[0]?.detail && !nextStep);

/** A dialog leaves out its other statements about the loss of managers if this safety check has failed. */
export const losesFaultTolerance = (findings: readonly CodedFinding[]): boolean =>
  findings.some(({ code }) => code === 'NO_FAULT_TOLERANCE');

export const groupFindings = (findings: readonly CodedFinding[]): FindingGroups => {
  const services = new Map<string, ServiceFindings>();
  const general: CodedFinding[] = [];
  for (const finding of findings) {
    if (finding.code === 'EVEN_MANAGERS' && losesFaultTolerance(findings)) continue;
    const rows = isSharedNote(finding) ? [] : finding.subjects.filter(isServiceRow);
    const others = finding.subjects.filter((subject) => !rows.includes(subject));
    for (const subject of rows) addToService(services, finding, subject);
    // The rows replace the title, unless the finding is about other objects too, or about more than it lists.
    const isCoveredByRows = rows.length > 0 && others.length === 0 && rows.length < maxSubjects;
    if (!isCoveredByRows && !general.some(({ title }) => title === finding.title))
      general.push({ ...finding, subjects: others });
  }
  const rows = [...services.values()];
  const risksInRows = new Set(rows.flatMap(({ notes }) => notes.map(({ code }) => getRisk(code))));
  // A finding about the data of a node can name volumes that no row has.
  risksInRows.delete('data');
  const rowButtons = rows.flatMap(({ remedies: [first] }) => (first && canRunStep(first) ? first.text : []));
  const firstSteps = findings.flatMap(({ isRisk, nextSteps: [first] }) => (isRisk && first ? first : []));
  const safeSteps = uniqueSteps(firstSteps).filter(({ text }) => !rowButtons.includes(text));
  return {
    services,
    safeSteps,
    general: general.map((finding) => ({
      ...finding,
      nextSteps: finding.nextSteps.filter(({ text }) => !safeSteps.some((step) => step.text === text)),
      isFolded: isSharedNote(finding) || risksInRows.has(getRisk(finding.code)),
    })),
  };
};
