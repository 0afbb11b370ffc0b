// Parses source files on demand, and finds the declaration that a name refers to.
import { dirname, join } from 'node:path';
import { type ESTree, parseSync } from 'vite';

export type Node = ESTree.Node;

export type SourceFile = { path: string; text: string; nodes: readonly Node[] };

const isNode = (value: unknown): value is Node =>
  typeof value === 'object' && value !== null && 'type' in value;

const listChildren = (node: Node): Node[] => {
  const children: Node[] = [];
  for (const value of Object.values(node))
    if (Array.isArray(value)) children.push(...value.filter(isNode));
    else if (value !== node.parent && isNode(value)) children.push(value);
  return children;
};

export const isFunction = (node: Node): node is ESTree.ArrowFunctionExpression | ESTree.Function =>
  ['ArrowFunctionExpression', 'FunctionExpression', 'FunctionDeclaration'].includes(node.type);

const bindsName = (pattern: Node | null, name: string): boolean => {
  switch (pattern?.type) {
    case 'Identifier':
      return pattern.name === name;
    case 'AssignmentPattern':
      return bindsName(pattern.left, name);
    case 'RestElement':
      return bindsName(pattern.argument, name);
    case 'Property':
      return bindsName(pattern.value, name);
    case 'ObjectPattern':
      return pattern.properties.some((property) => bindsName(property, name));
    case 'ArrayPattern':
      return pattern.elements.some((element) => bindsName(element, name));
    default:
      return false;
  }
};

export type Program = ReturnType<typeof createProgram>;

/** @param readFile takes a path relative to the repository root. */
export const createProgram = (readFile: (path: string) => string) => {
  const files = new Map<string, SourceFile>();
  const roots = new Map<Node, SourceFile>();

  const load = (path: string): SourceFile => {
    const cached = files.get(path);
    if (cached) return cached;
    const text = readFile(path);
    const { program, errors } = parseSync(path, text);
    if (errors[0]) throw new Error(`${path}: ${errors[0].message}`);
    const nodes: Node[] = [program];
    // The loop also visits the nodes that it appends.
    for (const node of nodes)
      for (const child of listChildren(node)) {
        child.parent = node;
        nodes.push(child);
      }
    const file = { path, text, nodes };
    files.set(path, file);
    roots.set(program, file);
    return file;
  };

  /** Starts with the node itself. */
  const listAncestors = (node: Node): Node[] => {
    const ancestors: Node[] = [];
    for (let each: Node | null | undefined = node; each; each = each.parent) ancestors.push(each);
    return ancestors;
  };

  const getFile = (node: Node): SourceFile => roots.get(listAncestors(node).at(-1) as Node) as SourceFile;

  const findInStatement = (statement: Node | null, name: string): Node | undefined => {
    if (statement?.type === 'ExportNamedDeclaration') return findInStatement(statement.declaration, name);
    if (statement?.type === 'FunctionDeclaration') return statement.id?.name === name ? statement : undefined;
    if (statement?.type === 'VariableDeclaration') {
      const declarator = statement.declarations.find(({ id }) => bindsName(id, name));
      const isConstant = statement.kind === 'const' && declarator?.id.type === 'Identifier';
      return (isConstant && declarator.init) || declarator;
    }
    if (statement?.type !== 'ImportDeclaration') return undefined;
    const specifier = statement.specifiers.find(({ local }) => local.name === name);
    const { value: source } = statement.source;
    if (specifier?.type !== 'ImportSpecifier' || !/^\.(?!.*\/generated\/).*\.tsx?$/.test(source))
      return specifier;
    const [root] = load(join(dirname(getFile(statement).path), source)).nodes;
    return (root && 'name' in specifier.imported && resolve(root, specifier.imported.name)) || specifier;
  };

  /** Returns the value of a constant, or else the declaration of a function, parameter or variable. */
  const resolve = (from: Node, name: string): Node | undefined => {
    for (const scope of listAncestors(from)) {
      const parameter = isFunction(scope) && scope.params.find((each) => bindsName(each, name));
      if (parameter) return parameter;
      const statements: readonly Node[] =
        scope.type === 'Program' || scope.type === 'BlockStatement'
          ? scope.body
          : scope.type === 'SwitchCase'
            ? scope.consequent
            : scope.type === 'ForOfStatement'
              ? [scope.left]
              : [];
      for (const statement of statements) {
        const found = findInStatement(statement, name);
        if (found) return found;
      }
    }
    return undefined;
  };

  const returns = new Map<Node, Node[]>();

  const listReturnValues = (fn: ESTree.ArrowFunctionExpression | ESTree.Function): Node[] => {
    if (fn.body && fn.body.type !== 'BlockStatement') return [fn.body];
    const values =
      returns.get(fn) ??
      getFile(fn).nodes.flatMap((node) =>
        node.type === 'ReturnStatement' && listAncestors(node).find(isFunction) === fn
          ? (node.argument ?? [])
          : [],
      );
    returns.set(fn, values);
    return values;
  };

  return { load, getFile, resolve, listReturnValues };
};
