// Puts the verb at the start of a phrase into a tense.

export type VerbTense = 'base' | 'doing' | 'done';

const irregularVerbs: ReadonlyMap<string, readonly [doing: string, done: string]> = new Map([
  ['apply', ['applying', 'applied']],
  ['begin', ['beginning', 'began']],
  ['cancel', ['cancelling', 'cancelled']],
  ['do', ['doing', 'did']],
  ['find', ['finding', 'found']],
  ['forget', ['forgetting', 'forgot']],
  ['give', ['giving', 'gave']],
  ['hold', ['holding', 'held']],
  ['make', ['making', 'made']],
  ['pin', ['pinning', 'pinned']],
  ['read', ['reading', 'read']],
  ['rebuild', ['rebuilding', 'rebuilt']],
  ['resend', ['resending', 'resent']],
  ['run', ['running', 'ran']],
  ['shut', ['shutting', 'shut']],
  ['stop', ['stopping', 'stopped']],
  ['undo', ['undoing', 'undid']],
  ['unpin', ['unpinning', 'unpinned']],
  ['withdraw', ['withdrawing', 'withdrew']],
]);

export const conjugate = (phrase: string, tense: VerbTense): string =>
  tense === 'base'
    ? phrase
    : phrase.replace(/^\w+/, (verb) => {
        const stem = verb.replace(/e$/, '');
        const [doing, done] = irregularVerbs.get(verb) ?? [`${stem}ing`, `${stem}ed`];
        return tense === 'doing' ? doing : done;
      });
