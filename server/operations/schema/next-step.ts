// The `NextStep` type: a suggested fix for a problem.
import { builder } from '../../graphql/builder.ts';
import type { NextStep } from '../next-step.ts';

const MutationCall = builder.objectRef<NonNullable<NextStep['mutation']>>('MutationCall').implement({
  description: 'A mutation that can be sent as it is. Add a `reason` to its input.',
  fields: (t) => ({
    name: t.exposeString('name'),
    input: t.expose('input', { type: 'JSON' }),
  }),
});

export const NextStepRef = builder.objectRef<NextStep>('NextStep').implement({
  description: 'What to do about a problem or a failure.',
  fields: (t) => ({
    text: t.exposeString('text'),
    command: t.exposeString('command', {
      nullable: true,
      description: 'A command to paste into a shell. Replace words in capitals. Null: none.',
    }),
    mutation: t.expose('mutation', { type: MutationCall, nullable: true }),
  }),
});
