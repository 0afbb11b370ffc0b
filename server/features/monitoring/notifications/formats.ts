// Builds the stored body of a notification for each type of channel. A body contains no secret.
import type { NextStep } from '../../../platform/next-step.ts';
import type { ChannelType } from '../webhooks/channel.ts';
import {
  formatSteps,
  getConsoleLink,
  type MessageText,
  type Notification,
  toMessageText,
  truncate,
} from './notification.ts';

const escapeAndTruncate = (text: string, max: number, escapeText: (text: string) => string): string =>
  escapeText(truncate(text, max, (part) => escapeText(part).length));

/** Slack's mentions and links are all written with these characters. */
const escapeSlack = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

/** https://docs.slack.dev/reference/block-kit/composition-objects/text-object */
const toSlack = ({ title, details, steps, url }: MessageText) => {
  const toPlainText = (text: string, max: number) => ({
    type: 'plain_text',
    text: escapeAndTruncate(text, max, escapeSlack),
    emoji: false,
  });
  const plain = (text: string) => ({ type: 'section', text: toPlainText(text, 3_000) });
  // Without `verbatim`, Slack turns a bare @here into a mention.
  const markup = (text: string) => ({ type: 'section', text: { type: 'mrkdwn', text, verbatim: true } });
  const code = (command: string) =>
    command.includes('`') ? plain(command) : markup(`\`\`\`${escapeSlack(command)}\`\`\``);
  return {
    // Push notifications show this text. A zero-width space keeps Slack-compatible servers from finding mentions.
    text: escapeAndTruncate(title.replaceAll('@', '@\u200b'), 300, escapeSlack),
    mrkdwn: false,
    blocks: [
      { type: 'header', text: toPlainText(title, 150) },
      plain(details),
      ...steps.flatMap(({ text, command }) => [plain(text), ...(command ? [code(command)] : [])]),
      markup(`<${escapeSlack(url)}|Open in Skep>`),
    ],
  };
};

const escapeDiscord = (text: string): string => text.replace(/[\\*_~|`<>[\]@]/g, '\\$&');
const discordColors = { ERROR: 0xd92d20, WARNING: 0xdc8a00, OK: 0x2e9e5b } as const;

/** https://docs.discord.com/developers/resources/webhook#execute-webhook */
const toDiscord = ({ level, title, details, steps, url }: MessageText) => {
  const code = (command: string): string =>
    command.includes('`') ? escapeDiscord(command) : `\`\`\`\n${command}\n\`\`\``;
  const footer = [
    ...steps.flatMap(({ text, command }) => [escapeDiscord(text), ...(command ? [code(command)] : [])]),
    `[Open in Skep](${url})`,
  ].join('\n');
  const description = `${escapeAndTruncate(details, 4_096 - 2 - footer.length, escapeDiscord)}\n\n${footer}`;
  return {
    embeds: [
      { title: escapeAndTruncate(title, 256, escapeDiscord), description, color: discordColors[level] },
    ],
    allowed_mentions: { parse: [] },
  };
};

const ntfyLevels = {
  ERROR: { priority: 4, tags: ['rotating_light'] },
  WARNING: { priority: 3, tags: ['warning'] },
  OK: { priority: 3, tags: ['white_check_mark'] },
} as const;

/** ntfy turns a message of more than 4,096 bytes into an attachment: https://docs.ntfy.sh/publish/#limitations */
const toNtfy = (text: MessageText) => {
  const measureJson = (part: string): number => Buffer.byteLength(JSON.stringify(part)) - 2;
  const steps = formatSteps(text)
    .map((step) => `\n${step}`)
    .join('');
  const footer = measureJson(steps) <= 3_000 ? steps : '';
  return {
    title: truncate(text.title, 250, measureJson),
    message: `${truncate(text.details, 4_000 - measureJson(footer), measureJson)}${footer}`,
    click: text.url,
    ...ntfyLevels[text.level],
  };
};

export type EmailBody = { subject: string; text: string };

const toEmail = ({ title, details, steps, url }: MessageText): EmailBody => ({
  subject: truncate(`[Skep] ${title}`, 200),
  text: `${[title, details, ...steps.map(({ text, command }) => (command ? `${text}:\n  ${command}` : text)), url].join('\n\n')}\n`,
});

const maxJsonSymptoms = 100;

/** `problem` has the field names of the API's `Problem`. A breaking change increments `version`. */
const toJson = (notification: Notification, at: Date, consoleUrl: string) => {
  const toStep = ({ text, command, ask }: NextStep) => ({ text, command, ...(ask && { ask }) });
  const found = notification.type === 'webhook.test' ? null : notification;
  return {
    type: notification.type,
    timestamp: at.toISOString(),
    data: {
      version: 1,
      incidentId: found?.incidentId ?? null,
      cluster: found?.cluster ?? null,
      problem: found && {
        id: found.problem.id,
        kind: found.problem.kind,
        severity: found.problem.severity,
        subject: found.problem.subject,
        stack: found.problem.stack ?? null,
        what: found.problem.what,
        cause: found.problem.cause,
        since: found.problem.since,
        endedAt: found.endedAt,
        isSubjectRemoved: found.isSubjectRemoved,
        nextStep: toStep(found.problem.next),
        alternativeStep: found.problem.alternative ? toStep(found.problem.alternative) : null,
        symptomCount: found.symptoms.length,
        symptoms: found.symptoms.slice(0, maxJsonSymptoms).map(({ subject, severity, what, summary }) => ({
          subject,
          severity,
          what,
          summary: summary ?? null,
        })),
      },
      url: getConsoleLink(notification, consoleUrl),
    },
  };
};

const textFormats = { SLACK: toSlack, DISCORD: toDiscord, NTFY: toNtfy, EMAIL: toEmail } as const;

/** @param consoleUrl without a trailing slash. */
export const formatNotification = (
  type: ChannelType,
  notification: Notification,
  at: Date,
  consoleUrl: string,
): string =>
  JSON.stringify(
    type === 'JSON'
      ? toJson(notification, at, consoleUrl)
      : textFormats[type](toMessageText(notification, consoleUrl)),
  );
