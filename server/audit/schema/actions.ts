// The enum of all actions. The mutations of every slice are among them, so it is defined when the schema is built.
import { builder, toEnumValues } from '../../graphql/builder.ts';
import { recordedActions } from '../actions.ts';

const descriptions: Record<string, string> = { ...recordedActions };

export const addMutationAction = (name: string): void => {
  descriptions[name] = `The mutation \`${name}\`.`;
};

export const listActionNames = (): string[] => Object.keys(descriptions).sort();

const defineEnum = () =>
  builder.enumType('AuditAction', {
    description: 'The `action` of an audit record or operation.',
    values: toEnumValues(descriptions),
  });
let actionEnum: ReturnType<typeof defineEnum> | undefined;

/** Call this only in the `fields` callback of a type, which runs after all mutations are defined. */
export const getActionEnum = (): ReturnType<typeof defineEnum> => {
  actionEnum ??= defineEnum();
  return actionEnum;
};
