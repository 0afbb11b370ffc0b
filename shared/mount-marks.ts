// The service labels that declare mounts as disposable or shared, and the marks that `skep stack mark` adds to them.
// A mark is an entry at the end of such a label. A second label repeats the marks, which tells them from what the stack
// file says, so that they outlast its deployments as a pin does.
import type { Mount, ServiceSpec } from './service-spec.ts';

export const markKinds = ['disposable', 'shared'] as const;
export type MarkKind = (typeof markKinds)[number];
/** The sources of the marked mounts. */
export type Marks = Record<MarkKind, readonly string[]>;
type Labels = Readonly<Record<string, string>>;

export const toMountLabel = (kind: MarkKind): string => `skep.${kind}-volumes`;
const toMarksLabel = (kind: MarkKind): string => `skep.marked.${kind}-volumes`;

/** Returns the sources and targets that the value of a label names, or null if it selects every mount. */
export const parseMountList = (value: string): string[] | null =>
  /^\s*(?:true|yes|1|all|)\s*$/i.test(value) ? null : value.split(/[\s,]+/);

/** Whether a label can name this source, and would select no other mount. */
export const isMarkable = (source: string, mounts: readonly Mount[]): boolean =>
  parseMountList(source)?.length === 1 &&
  !mounts.some(({ Source, Target }) => Target === source && Source !== source);

/** Splits a label into the user's own value and the marks. A label that was edited since has no marks. */
const splitLabel = (labels: Labels, kind: MarkKind): { own: string | undefined; marks: string[] } => {
  const [value, marked] = [labels[toMountLabel(kind)], labels[toMarksLabel(kind)]];
  if (!marked || !`,${value}`.endsWith(`,${marked}`)) return { own: value, marks: [] };
  return {
    own: value === marked ? undefined : value?.slice(0, -marked.length - 1),
    marks: marked.split(','),
  };
};

export const readMarks = (labels: Labels): Marks => ({
  disposable: splitLabel(labels, 'disposable').marks,
  shared: splitLabel(labels, 'shared').marks,
});

/** Returns the labels with exactly these marks, except for those that the user's own value selects already. */
export const withMarks = (labels: Labels, marks: Marks): Record<string, string> => {
  const result = { ...labels };
  for (const kind of markKinds) {
    const { own } = splitLabel(labels, kind);
    const selected = own === undefined ? [] : parseMountList(own);
    const added = [...new Set(marks[kind])].filter((source) => selected?.includes(source) === false);
    const entries = [...(own === undefined ? [] : [own]), ...added];
    delete result[toMountLabel(kind)];
    delete result[toMarksLabel(kind)];
    if (entries.length > 0) result[toMountLabel(kind)] = entries.join();
    if (added.length > 0) result[toMarksLabel(kind)] = added.join();
  }
  return result;
};

const hasMarks = ({ Labels }: ServiceSpec): boolean =>
  markKinds.some((kind) => Labels?.[toMarksLabel(kind)] !== undefined);

const getMounts = (spec: ServiceSpec): readonly Mount[] => spec.TaskTemplate?.ContainerSpec?.Mounts ?? [];

/** Returns `next` with the marks of `current`. A mark ends with the first write after the one that removes its mount. */
export const carryOverMarks = (current: ServiceSpec, next: ServiceSpec): ServiceSpec => {
  if (!hasMarks(current) && !hasMarks(next)) return next;
  const applies = (source: string): boolean =>
    getMounts(current).some(({ Source }) => Source === source) && isMarkable(source, getMounts(next));
  const { disposable, shared } = readMarks(current.Labels ?? {});
  const marks = { disposable: disposable.filter(applies), shared: shared.filter(applies) };
  return { ...next, Labels: withMarks(next.Labels ?? {}, marks) };
};

export const removeMarks = (spec: ServiceSpec): ServiceSpec => carryOverMarks({}, spec);
