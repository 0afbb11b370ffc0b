// Sorts the safety checks and warnings of an operation by service, so that each risk is stated once.

import { maxSubjects } from '../../../shared/max-subjects.ts';
import {
  canRunStep,
  type Finding,
  type FindingStep,
  type FindingSubject,
  uniqueSteps,
} from '../ui/finding.ts';
import { explainsFate, getRisk, needsConsent } from './risks.ts';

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

/** A service needs one note about an outage. One check can find several things about its data, such as on two nodes. */
const repeats = (note: ServiceNote, earlier: ServiceNote): boolean => {
  if (note.text === earlier.text) return true;
  const risk = getRisk(note.code);
  if (risk !== getRisk(earlier.code)) return false;
  const isSameCheck = note.code === earlier.code && note.isGuard === earlier.isGuard;
  return risk === 'outage' || !isSameCheck;
};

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
  const note = { code, isGuard, isRisk, text: subject.detail ?? '', explainsFate: explainsFate(code) };
  if (!service.notes.some((earlier) => repeats(note, earlier))) service.notes.push(note);
  const steps = [subject.nextStep ?? [], subjects.length === 1 ? nextSteps : []].flat();
  service.remedies = uniqueSteps([...service.remedies, ...steps]);
};

const isServiceRow = ({ kind, detail }: FindingSubject): boolean => kind === 'SERVICE' && detail !== null;

/** The title of these warnings says what a pin costs or why it ends, which the row of a service would leave out. */
const pinCodes: ReadonlySet<string> = new Set(['PIN_ADDED', 'PIN_REMOVED']);

/** A minor warning that says the same about several services is listed once, instead of in each row. */
const isSharedNote = ({ code, isRisk, subjects }: CodedFinding): boolean =>
  !isRisk &&
  !explainsFate(code) &&
  !pinCodes.has(code) &&
  subjects.length > 1 &&
  subjects.every(({ detail, nextStep }) => detail && detail === subjects[0]?.detail && !nextStep);

/** A dialog leaves out its other statements about the loss of managers if this safety check has failed. */
export const losesFaultTolerance = (findings: readonly CodedFinding[]): boolean =>
  findings.some(({ code }) => code === 'NO_FAULT_TOLERANCE');

/** Puts each subject that is a service into its row, and returns what is left of the findings. */
const fillRows = (
  services: Map<string, ServiceFindings>,
  findings: readonly CodedFinding[],
): CodedFinding[] => {
  const general: CodedFinding[] = [];
  for (const finding of findings) {
    if (finding.code === 'EVEN_MANAGERS' && losesFaultTolerance(findings)) continue;
    const rows =
      isSharedNote(finding) || pinCodes.has(finding.code) ? [] : finding.subjects.filter(isServiceRow);
    const others = finding.subjects.filter((subject) => !rows.includes(subject));
    for (const subject of rows) addToService(services, finding, subject);
    // The rows replace the title, unless the finding is about other objects too, or about more than it lists.
    const isCoveredByRows = rows.length > 0 && others.length === 0 && rows.length < maxSubjects;
    if (!isCoveredByRows && !general.some(({ title }) => title === finding.title))
      general.push({ ...finding, subjects: others });
  }
  return general;
};

/** The first step of a risk avoids it. A step that is already a button in a row is left out. */
const listSafeSteps = (
  findings: readonly CodedFinding[],
  rows: readonly ServiceFindings[],
): FindingStep[] => {
  const rowButtons = rows.flatMap(({ remedies: [first] }) => (first && canRunStep(first) ? first.text : []));
  const firstSteps = findings.flatMap(({ isRisk, nextSteps: [first] }) => (isRisk && first ? first : []));
  return uniqueSteps(firstSteps).filter(({ text }) => !rowButtons.includes(text));
};

export const groupFindings = (findings: readonly CodedFinding[]): FindingGroups => {
  const services = new Map<string, ServiceFindings>();
  const general = fillRows(services, findings);
  const rows = [...services.values()];
  const safeSteps = listSafeSteps(findings, rows);
  const risksInRows = new Set(rows.flatMap(({ notes }) => notes.map(({ code }) => getRisk(code))));
  // A finding about the data of a node can name volumes that no row has.
  risksInRows.delete('data');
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
