// Finds the values that the spec field table marks as sensitive, wherever a spec or a part of one is embedded: in an
// input, a plan, a command or a recorded change. Keys match in every spelling that the engine accepts.
import {
  type Field,
  findMember,
  foldCase,
  networkFields,
  type StructField,
  serviceFields,
} from './spec-policy/fields.ts';

/** The spec field at a position in a value, or undefined outside of any spec. */
export type SpecPosition = Field | undefined;

const unwrapLists = (field: Field): Field => (field.kind === 'list' ? unwrapLists(field.item) : field);

/** The structs that contain a sensitive field, by folded name. One of these names starts a spec fragment anywhere. */
const fragments = new Map<string, Field>();

function registerFragments(field: Field): boolean {
  const struct = unwrapLists(field);
  if (field.sensitive || struct.kind !== 'struct') return field.sensitive === true;
  const sensitiveMembers = [...struct.members].filter(([, member]) => registerFragments(member.field));
  for (const [key, member] of sensitiveMembers) if (!member.field.sensitive) fragments.set(key, member.field);
  return sensitiveMembers.length > 0;
}
registerFragments(serviceFields);
registerFragments(networkFields);

const driver = fragments.get('logdriver') as StructField;
// A `spec` can also be that of a network, which has Options at its top, or of a secret, whose Driver has them.
fragments.set('spec', {
  kind: 'struct',
  members: new Map([...networkFields.members, ['driver', { name: 'Driver', field: driver }]]),
});

const sensitiveValue: Field = { kind: 'scalar', sensitive: true };

/** The position of the value under `key`. Lists do not count as a level. */
export function getChildPosition(parent: SpecPosition, key: string): SpecPosition {
  if (parent?.sensitive) return sensitiveValue;
  const struct = parent && unwrapLists(parent);
  if (struct?.kind === 'map') return struct;
  const member = struct?.kind === 'struct' ? findMember(struct, key) : undefined;
  if (member) return member.field;
  // An unknown key of a driver is most likely a misspelled Options.
  return struct === driver ? sensitiveValue : fragments.get(foldCase(key));
}

/** The position that the dotted path of a change names, such as `ID.LogDriver.Options.splunk-token`. */
export function getPositionAtPath(path: string): SpecPosition {
  let position: SpecPosition;
  for (const key of path.split('.')) {
    // The rest is the name of a label, which the user chose.
    if (!position?.sensitive && /labels$/i.test(key)) return undefined;
    position = getChildPosition(position, key);
  }
  return position;
}
