// The Reminder type: pending maintenance of a cluster.
import { builder } from '../../../graphql/builder.ts';
import type { Reminder } from '../health/reminders.ts';
import { ReminderCodeEnum } from './enums.ts';

export const ReminderRef = builder.objectRef<Reminder>('Reminder').implement({
  description: 'Something to take care of before it causes trouble.',
  fields: (t) => ({
    code: t.expose('code', { type: ReminderCodeEnum }),
    message: t.exposeString('message'),
    hint: t.exposeString('hint', { description: 'What to do.' }),
    since: t.expose('since', {
      type: 'DateTime',
      nullable: true,
      description: 'When this began. Null if unknown.',
    }),
    due: t.expose('due', {
      type: 'DateTime',
      nullable: true,
      description: 'Latest time to act. In the past: overdue. Null: as soon as possible.',
    }),
  }),
});
