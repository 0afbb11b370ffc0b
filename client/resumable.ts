// Checks that a subscription can resume after a disconnect: it must pass `$after` as `after`, and select each
// event's cursor.
import { Kind, OperationTypeNode } from 'graphql';
import { badInputError } from './errors.ts';
import { getField, getResponseKey, parseRootField } from './selection.ts';

const cursorHint =
  'write subscription ($after: String) { nodeChanged(after: $after) { cursor … } }: the client moves $after along';

/**
 * @returns a function that reads the cursor from an event
 * @throws SkepError BAD_USER_INPUT
 */
export const createCursorReader = (query: string): ((data: object) => string) => {
  const { field, key, findChild } = parseRootField(query, OperationTypeNode.SUBSCRIPTION, cursorHint);
  const takesAfter = field.arguments?.some(
    ({ name, value }) =>
      name.value === 'after' && value.kind === Kind.VARIABLE && value.name.value === 'after',
  );
  if (!takesAfter) throw badInputError(`${field.name.value} does not take after: $after`, cursorHint);
  const cursor = findChild(field, 'cursor');
  if (!cursor) throw badInputError(`${field.name.value} does not select cursor`, cursorHint);
  return (data) => String(getField(getField(data, key), getResponseKey(cursor)));
};
