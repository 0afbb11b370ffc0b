// The GraphQL type of a git commit.
import { builder } from '../../../../graphql/builder.ts';
import type { Commit } from '../repository/commit.ts';

export const CommitRef = builder.objectRef<Commit>('Commit').implement({
  description: 'A git commit.',
  fields: (t) => ({
    id: t.exposeID('id', { description: 'The full hash.' }),
    subject: t.exposeString('subject', {
      description:
        'The first line of the message. Empty where the commit stands for a stack that it may not have changed.',
    }),
    author: t.exposeString('author', {
      description: 'As the commit claims it. Not verified. Empty when `subject` is left out.',
    }),
    committedAt: t.expose('committedAt', { type: 'DateTime' }),
  }),
});
