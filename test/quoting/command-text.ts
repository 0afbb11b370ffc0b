// Decides whether a text ends inside a shell command, so that a value which follows would be an argument.

/** A program or a flag. A program whose name is also an English word counts only with what follows it here. */
const commandStart = new RegExp(
  `(?<![\\w./=-])(?:${[
    '(?:skep|skep-agent|skep-server|docker|dockerd|systemctl|journalctl|timedatectl|hostnamectl) ',
    '(?:sudo|ssh|scp|rsync|ssh-keygen|ssh-keyscan|curl|wget|tar|gpg|openssl|psql|pg_dump|pg_restore|npm|npx) ',
    '(?:ufw|firewall-cmd|iptables|nft|ethtool|modprobe|nc|ping|ss|nsenter|apt-get|dnf|setfacl|usermod|xargs|grep|jq) ',
    '(?:ls|rm|cp|mv|cd|df|du|mkdir|chown|chmod|namei|printf) ',
    'ip (?:address|addr|link|route) ',
    'git (?:add|checkout|clone|commit|config|diff|fetch|log|pull|push|revert|show|tag) ',
    '(?:export [A-Z_]+|SKEP_[A-Z_]+)=',
    '[a-z]+ -[a-zA-Z]+ ',
    '--[a-z\u2026][\\w\u2026-]*[ =]',
  ].join('|')})`,
  'g',
);

/** Punctuation or a word with which the sentence around a command continues. */
const commandEnd =
  /[,;:] |[\w\u2026]\. |[\n`)<]| \(| {2}|(?:^| )(?:a|an|and|are|as|at|but|by|can|cannot|does|for|from|has|if|in|is|must|needs|of|on|or|scales|takes|the|to|was|with|would) /;

/** Stands for a value in the text. */
export const placeholder = '\u2026';

/** Returns what follows the last program or flag, or null if the text does not end inside a command. */
const getOpenArguments = (text: string): string | null => {
  const outerText = text.replace(/\$\([^()]*\)/g, placeholder);
  const start = [...outerText.matchAll(commandStart)].at(-1);
  const rest = start && outerText.slice(start.index + start[0].length);
  return rest === undefined || commandEnd.test(rest) ? null : rest;
};

export const endsInCommand = (text: string): boolean => getOpenArguments(text) !== null;

/** Quotes around a quoted value would undo its own. */
export const endsInQuotes = (text: string): boolean =>
  /['"]/.test(getOpenArguments(text)?.replace(/'[^']*'|"[^"]*"/g, '') ?? '');
