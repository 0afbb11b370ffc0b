// The commands for what belongs to no cluster: problems, operations, silences and receivers of messages.
import { stepView } from '../next-step.ts';
import { defineCommands } from './command.ts';

const { read, change } = defineCommands({});

/** A notification channel, or else a webhook. */
type Receiver = { id: string; name: string; channel?: unknown };

const describeReceiver = ({ channel }: Receiver) =>
  channel
    ? ({ group: 'notify', noun: 'NotificationChannel', view: stepView('NOTIFICATIONS') } as const)
    : ({ group: 'webhook', noun: 'Webhook', view: stepView('WEBHOOKS') } as const);

export const serverCommands = {
  listProblems: () => read(['skep problems'], { inStack: true }),
  dismissProblem: (problem: string) =>
    change('dismissProblem', ['skep dismiss', problem], {
      inStack: true,
      concernsStack: true,
      input: { problem },
    }),
  listOperations: () => read(['skep op ls'], { inStack: true }),
  showOperation: (id: string) =>
    read(['skep op show', id], { inStack: true, view: stepView('OPERATION', id) }),
  waitForOperation: (id: string) =>
    read(['skep op wait', id], { inStack: true, view: stepView('OPERATION', id) }),
  cancelOperation: (id: string) =>
    change('cancelOperation', ['skep op cancel', id], { inStack: true, input: { id } }),
  verifyAudit: () => read(['skep audit verify'], { view: stepView('AUDIT_LOG') }),
  deleteSilence: (id: string) => change('deleteSilence', ['skep silence rm', id], { inStack: true }),
  listWebhooks: () => read(['skep webhook ls'], { permission: 'webhook:write' }),
  testReceiver: (receiver: Receiver) => {
    const { group, noun, view } = describeReceiver(receiver);
    return change(`test${noun}`, ['skep', group, 'test', receiver.name], { view });
  },
  updateReceiver: (
    receiver: Receiver,
    flags: { enable: true } | { disable: true } | { 'url-file': 'FILE'; enable?: true },
  ) => {
    const { group, noun, view } = describeReceiver(receiver);
    const input = 'url-file' in flags ? undefined : { id: receiver.id, enabled: 'enable' in flags };
    return change(`update${noun}`, ['skep', group, 'update', receiver.name, flags], { input, view });
  },
};
