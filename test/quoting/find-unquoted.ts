// Finds values that reach a printed shell command without `sh`. It follows how each text is built: through
// templates, `+`, `join`, JSX, constants and the results of functions.
import { endsInCommand, endsInQuotes, placeholder } from './command-text.ts';
import { isFunction, type Node, type Program } from './program.ts';

/** The arguments of the calls that were followed, by parameter. */
type Bindings = ReadonlyMap<Node, Expression>;
type Expression = { node: Node; bindings: Bindings };

/** A parameter or property with such a name holds shell text, which is checked where it is built. */
const shellTextName = /(^command|^flag|Command|Flag)s?(By[A-Z]\w*)?$/;

/** The position of the argument that is shell text. */
const shellArguments: Readonly<Record<string, number>> = { nextStep: 1, repeatStep: 1 };

/** Any program will do to mark a text as a command. */
const commandPrefix = 'skep ';

const maxDepth = 24;

const getName = (node: Node | undefined): string => {
  if (node?.type === 'Identifier' || node?.type === 'JSXIdentifier') return node.name;
  if (node?.type === 'MemberExpression') return getName(node.computed ? node.object : node.property);
  return node?.type === 'CallExpression' ? getName(node.callee) : '';
};

const buildsText = (node: Node): boolean =>
  node.type === 'TemplateLiteral' ||
  node.type === 'TaggedTemplateExpression' ||
  node.type === 'JSXElement' ||
  node.type === 'JSXFragment' ||
  (node.type === 'BinaryExpression' && node.operator === '+') ||
  (node.type === 'CallExpression' && node.callee.type === 'MemberExpression' && getName(node) === 'join');

type UnquotedValue = { line: number; expression: string };

export const findUnquotedValues = (program: Program, path: string): UnquotedValue[] => {
  const file = program.load(path);
  const unquoted = new Set<Node>();

  /** Returns the expressions that this one can evaluate to, or null if it cannot be followed further. */
  const follow = ({ node, bindings }: Expression): Expression[] | null => {
    const bind = (...nodes: Node[]): Expression[] => nodes.map((each) => ({ node: each, bindings }));
    if (getName(node) === 'quoteForShell') return null;
    switch (node.type) {
      case 'ParenthesizedExpression':
      case 'ChainExpression':
      case 'TSAsExpression':
      case 'TSNonNullExpression':
      case 'JSXExpressionContainer':
        return bind(node.expression);
      case 'ConditionalExpression':
        return bind(node.consequent, node.alternate);
      case 'LogicalExpression':
        return node.operator === '&&' ? bind(node.right) : bind(node.left, node.right);
      case 'Identifier': {
        const target = program.resolve(node, node.name);
        const argument = target && bindings.get(target);
        if (argument) return [argument];
        const parent = target?.parent;
        const isValue = parent?.type === 'VariableDeclarator' || target?.type === 'FunctionDeclaration';
        return target && isValue ? bind(target) : null;
      }
      case 'CallExpression':
        return call({ node: node.callee, bindings }, bind(...node.arguments));
      default:
        return null;
    }
  };

  const call = (callee: Expression, args: readonly Expression[]): Expression[] | null => {
    const { node } = callee;
    if (!isFunction(node)) {
      const [target] = (node.type === 'Identifier' && follow(callee)) || [];
      return target ? call(target, args) : null;
    }
    const bindings = new Map(callee.bindings);
    for (const [index, parameter] of node.params.entries())
      if (parameter.type === 'Identifier' && args[index]) bindings.set(parameter, args[index]);
    return program.listReturnValues(node).map((value) => ({ node: value, bindings }));
  };

  /** Returns the possible elements of an array in their order. What is not known as an array is one element. */
  const listElements = (array: Expression, depth: number): Expression[] => {
    const { node, bindings } = array;
    const flatten = (each: Node): Expression[] => listElements({ node: each, bindings }, depth + 1);
    if (depth > maxDepth) return [array];
    if (node.type === 'ArrayExpression') return node.elements.flatMap((each) => (each ? flatten(each) : []));
    if (node.type === 'SpreadElement') return flatten(node.argument);
    if (node.type === 'NewExpression' && node.arguments[0]) return flatten(node.arguments[0]);
    if (node.type === 'CallExpression' && node.callee.type === 'MemberExpression') {
      const [method, [callback]] = [getName(node), node.arguments];
      if (/^(filter|slice|sort|toSorted|flat)$/.test(method)) return flatten(node.callee.object);
      if (/^(map|flatMap)$/.test(method) && callback) {
        const mapper = { node: callback, bindings };
        const results = call(mapper, []) ?? [mapper];
        return results.flatMap((each) => listElements(each, depth + 1));
      }
    }
    return follow(array)?.flatMap((each) => listElements(each, depth + 1)) ?? [array];
  };

  /**
   * Appends an expression to `text`, and returns the result with a placeholder for each value.
   * @param blamed the part of the checked text that is reported for an unquoted value.
   */
  const append = (text: string, expression: Expression, blamed: Node | null, depth: number): string => {
    const { node, bindings } = expression;
    const appendPart = (before: string, part: Node): string =>
      append(before, { node: part, bindings }, blamed, depth + 1);
    if (depth > maxDepth) return text + placeholder;
    if (node.type === 'Literal') return node.value === null ? text : text + String(node.value);
    if (node.type === 'JSXText')
      return text + node.value.replace(/^\s*\n\s*|\s*\n\s*$/g, '').replace(/\s+/g, ' ');
    if (node.type === 'JSXElement' || node.type === 'JSXFragment')
      return `${node.children.reduce(appendPart, '')}\n`;
    if (node.type === 'JSXEmptyExpression' || getName(node) === 'undefined') return text;
    if (node.type === 'BinaryExpression' && node.operator === '+')
      return [node.left, node.right].reduce(appendPart, text);
    if (node.type === 'TemplateLiteral' || node.type === 'TaggedTemplateExpression') {
      const { quasis, expressions } = node.type === 'TemplateLiteral' ? node : node.quasi;
      const isQuoted = node.type === 'TaggedTemplateExpression' && getName(node.tag) === 'sh';
      return quasis.reduce((before, { value }, index) => {
        const [after, part] = [before + value.cooked, expressions[index]];
        if (part && isQuoted && endsInQuotes(after)) unquoted.add(blamed ?? part);
        return !part ? after : isQuoted ? after + placeholder : appendPart(after, part);
      }, text);
    }
    if (node.type === 'CallExpression' && node.callee.type === 'MemberExpression' && buildsText(node)) {
      const [separator] = node.arguments;
      return listElements({ node: node.callee.object, bindings }, depth).reduce((before, element, index) => {
        const start = index === 0 ? before : separator ? appendPart(before, separator) : `${before},`;
        const isHere = node.start <= element.node.start && element.node.end <= node.end;
        return append(start, element, blamed ?? (isHere ? null : node), depth + 1);
      }, text);
    }
    const isIndirect = node.type === 'Identifier' || node.type === 'CallExpression';
    const results = follow(expression)?.map((each) =>
      append(text, each, blamed ?? (isIndirect ? node : null), depth + 1),
    );
    if (results?.length) return results.find(endsInCommand) ?? results[0] ?? text;
    const name = getName(node);
    if (shellTextName.test(name)) return `${text} ${commandPrefix}${placeholder}`;
    if (name !== 'quoteForShell' && endsInCommand(text)) unquoted.add(blamed ?? node);
    return text + placeholder;
  };

  /** Whether the place of an expression says that it is shell text, also if it names no program or flag. */
  const isShellText = (node: Node): boolean => {
    const parent = node.parent;
    switch (parent?.type) {
      case 'ConditionalExpression':
      case 'LogicalExpression':
      case 'ParenthesizedExpression':
      case 'JSXExpressionContainer':
        return isShellText(parent);
      case 'CallExpression':
        return parent.arguments[shellArguments[getName(parent)] ?? -1] === node;
      case 'Property':
        return shellTextName.test(getName(parent.key));
      case 'JSXAttribute': {
        const element = parent.parent;
        const isCopied = element?.type === 'JSXOpeningElement' && getName(element.name) === 'CopyField';
        return isCopied ? getName(parent.name) === 'text' : shellTextName.test(getName(parent.name));
      }
      default:
        return false;
    }
  };

  for (const node of file.nodes.filter(buildsText))
    if (node.parent?.type !== 'TaggedTemplateExpression')
      append(isShellText(node) ? commandPrefix : '', { node, bindings: new Map() }, null, 0);

  return [...unquoted]
    .sort((a, b) => a.start - b.start)
    .map(({ start, end }) => ({
      line: file.text.slice(0, start).split('\n').length,
      expression: file.text.slice(start, end).replace(/\s+/g, ' '),
    }));
};
