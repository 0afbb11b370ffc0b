// A statement about nodes, in the singular and the plural.

/** `text` follows the name of one node (`is a manager`), `pluralText` a number of nodes (`are managers`). */
export type Predicate = { text: string; pluralText: string };

const pluralVerbs = { is: 'are', has: 'have', lacks: 'lack', does: 'do' } as const;

export const predicate = (verb: keyof typeof pluralVerbs, rest: string, pluralRest = rest): Predicate => ({
  text: `${verb} ${rest}`,
  pluralText: `${pluralVerbs[verb]} ${pluralRest}`,
});
