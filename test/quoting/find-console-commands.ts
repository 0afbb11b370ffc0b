// Finds the sentences that have a flag or a `skep` command, and that the console would show as they are.
import { commandPattern } from '../../web/src/ui/remove-command-advice.ts';
import type { Node, Program } from './program.ts';

/** The console shows what has such a name only on request, or in a field to copy, or not at all. */
const terminalNamePattern = /(hint|command|flag)s?$|^description$/i;

/** The index of the first argument that is a hint, a command or flags. */
const terminalArguments: Readonly<Record<string, number>> = {
  Failure: 2,
  invalidInput: 2,
  nextStep: 1,
  repeatStep: 1,
  withFlags: 1,
};

const getName = (node: Node | null): string =>
  node?.type === 'Identifier' ? node.name : node?.type === 'MemberExpression' ? getName(node.property) : '';

const hasProperty = (object: Node | null | undefined, name: string): boolean =>
  object?.type === 'ObjectExpression' &&
  object.properties.some((property) => property.type === 'Property' && getName(property.key) === name);

/** Follows a text outwards, and through the constants of its file, to the places that receive it. */
const reachesConsole = (program: Program, node: Node, visited = new Set<Node>()): boolean => {
  const { parent } = node;
  if (!parent) return true;
  if (visited.has(node)) return false;
  visited.add(node);
  if (parent.type === 'Property') {
    const name = getName(parent.key);
    if (terminalNamePattern.test(name)) return false;
    // A title replaces the message, which stays for scripts and older clients.
    if (name === 'message') return !hasProperty(parent.parent, 'title');
    if (['title', 'text', 'cause', 'detail'].includes(name)) return true;
  }
  if ((parent.type === 'CallExpression' || parent.type === 'NewExpression') && parent.callee !== node) {
    const name = getName(parent.callee);
    const args: readonly Node[] = parent.arguments;
    const index = args.indexOf(node);
    if (name === 'remedy' && index === 0) return false;
    if (index >= (terminalArguments[name] ?? Number.POSITIVE_INFINITY)) return false;
    if (name === 'Failure' && hasProperty(args[3], 'title')) return false;
    if (name === 'Failure' || /^(next|view|mutation|repeat)Step$/.test(name)) return true;
  }
  if (parent.type !== 'VariableDeclarator') return reachesConsole(program, parent, visited);
  const name = getName(parent.id);
  if (terminalNamePattern.test(name)) return false;
  const uses = program
    .getFile(node)
    .nodes.filter((use) => use.type === 'Identifier' && use.name === name && use !== parent.id)
    .filter((use) => program.resolve(use, name) === node);
  return uses.length === 0 || uses.some((use) => reachesConsole(program, use, visited));
};

const getText = (node: Node): string => {
  if (node.type === 'Literal') return typeof node.value === 'string' ? node.value : '';
  if (node.type === 'JSXText') return node.value.replace(/\s+/g, ' ').trim();
  if (node.type === 'TaggedTemplateExpression') return getText(node.quasi);
  if (node.type === 'CallExpression' && node.parent?.type === 'TemplateLiteral')
    return getName(node.callee) === 'formatNextStep' ? 'step: skep command' : '';
  if (node.type !== 'TemplateLiteral') return '';
  return node.quasis
    .map(({ value }, index) => {
      const expression = node.expressions[index];
      return value.raw + (expression ? getText(expression) || '…' : '');
    })
    .join('');
};

/** A text that starts with its command, such as an argument of a program, is not a sentence. */
const isSentenceWithCommand = (text: string): boolean =>
  commandPattern.test(text) && !/^\W*(--|skep |docker |journalctl |var\()/.test(text);

export const findConsoleCommands = (program: Program, path: string): string[] =>
  program
    .load(path)
    .nodes.filter(
      (node) =>
        !['TaggedTemplateExpression', 'CallExpression'].includes(node.type) &&
        isSentenceWithCommand(getText(node)),
    )
    .filter((node) => reachesConsole(program, node))
    .map(getText);
