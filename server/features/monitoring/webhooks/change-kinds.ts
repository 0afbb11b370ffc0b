// The kinds of change that a webhook can ask for, and the types of the messages that report them.

export const changeMessages = {
  JOINED: { means: 'A node joined a cluster.', type: 'node.joined' },
  LEFT: { means: 'A node left its cluster.', type: 'node.left' },
  REMOVED: { means: 'A node was removed from the list of its cluster.', type: 'node.removed' },
  ROLE: { means: 'A node was promoted or demoted.', type: 'node.role_changed' },
  AVAILABILITY: { means: 'A node was drained, paused or activated.', type: 'node.availability_changed' },
  LABEL: { means: 'A label of a node was set or removed.', type: 'node.label_changed' },
  // `token.rotated` is the end of the alarm TOKEN_OVERDUE.
  TOKEN_ROTATED: { means: 'A join token was rotated.', type: 'join_token.rotated' },
} as const satisfies Record<string, { means: string; type: string }>;

export type ChangeKind = keyof typeof changeMessages;
export const isChangeKind = (name: string): name is ChangeKind => name in changeMessages;
export const changeKinds = Object.keys(changeMessages).filter(isChangeKind);
export const changeMessageTypes: string[] = changeKinds.map((kind) => changeMessages[kind].type);
