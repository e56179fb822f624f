/** Finds the mutations of a source file. */
import { hash } from 'node:crypto';
import { type Node, parseSync, type Span, visitorKeys } from 'oxc-parser';

/** `true` and `false` remove a condition by giving it that value. */
export type Change = 'true' | 'false' | 'invert' | 'boundary' | 'drop';

export interface Mutation extends Span {
  /** Names the mutation until its own expression, or the name of its function or file, changes. */
  readonly id: string;
  readonly path: string;
  /** The position among the mutations of its file. */
  readonly index: number;
  readonly line: number;
  readonly change: Change;
  /** The text from `start` to `end`. */
  readonly from: string;
  readonly to: string;
  /** For a boundary: the operator, and the text between the operands. */
  readonly operator?: Span & { readonly text: string };
}

type Site = Pick<Mutation, 'start' | 'end' | 'change' | 'operator'>;

const movedBoundaries: Readonly<Record<string, string>> = { '<': '<=', '<=': '<', '>': '>=', '>=': '>' };
const assertion = /^(?:assert(?:[A-Z]\w*)?|unreachable|InvariantError)$/;
const logMethod = /^(?:debug|info|warn|error|fatal)$/;
/** An operand such as `[]` in `names || []` is a default value, not a condition. */
const literal = /Literal$|^(?:Array|Object)Expression$/;
const jump = /^(?:Return|Throw|Continue|Break)Statement$/;

/** Throws if the source has a syntax error. */
function parse(path: string, source: string): Node {
  const { program, errors } = parseSync(path, source);
  if (errors.length > 0) throw new Error(`${path} does not parse: ${errors[0].message}`);
  return program;
}

/** Returns the mutations inside functions, outer expressions first. Assertions, invariants and log calls have none. */
export function findMutations(path: string, source: string): Mutation[] {
  if (path.endsWith('invariants.ts')) return [];
  const mutations: Mutation[] = [];
  const occurrences = new Map<string, number>();
  const add = (site: Site, owner: string): void => {
    const from = source.slice(site.start, site.end);
    const key = `${owner} ${site.change} ${from.replaceAll(/\s/g, '')}`;
    occurrences.set(key, (occurrences.get(key) ?? 0) + 1);
    const id = `${path}@${hash('sha256', `${key} ${occurrences.get(key)}`).slice(0, 8)}`;
    const line = source.slice(0, site.start).split('\n').length;
    mutations.push({ ...site, id, path, index: mutations.length, line, from, to: replacementOf(site, source) });
  };
  const visit = (node: Node, outerOwner: string, isInFunction: boolean): void => {
    const name = declaredName(node);
    if (isDiagnostic(node) || assertion.test(name ?? '')) return;
    const owner = name === undefined ? outerOwner : `${outerOwner}.${name}`;
    if (isInFunction) for (const site of sitesOf(node)) add(site, owner);
    for (const child of childrenOf(node)) visit(child, owner, isInFunction || node.type.includes('Function'));
  };
  visit(parse(path, source), '', false);
  return mutations;
}

export function mutatedSource({ start, end, to }: Mutation, source: string): string {
  return source.slice(0, start) + to + source.slice(end);
}

/** A removed condition is still evaluated, so the mutation changes nothing until it has the other value. */
function replacementOf({ start, end, change, operator }: Site, source: string): string {
  const text = source.slice(start, end);
  if (change === 'true') return `((${text}) || true)`;
  if (change === 'false') return `((${text}) && false)`;
  if (change === 'invert') return `!(${text})`;
  if (operator === undefined) return 'void 0';
  return `${source.slice(start, operator.start)} ${movedBoundaries[operator.text]} ${source.slice(operator.end, end)}`;
}

function sitesOf(node: Node): Site[] {
  const at = ({ start, end }: Span, change: Change): Site => ({ start, end, change });
  switch (node.type) {
    case 'IfStatement': {
      // Without its condition, a guard never leaves, and any other statement always runs.
      const isGuard = jump.test(statementsOf(node.consequent).at(-1)?.type ?? '');
      return [at(node.test, 'invert'), at(node.test, isGuard ? 'false' : 'true')];
    }
    case 'ConditionalExpression':
      return [at(node.test, 'invert'), at(node.test, 'false')];
    case 'LogicalExpression': {
      if (node.operator === '??') return [];
      const isChain = (operand: Node): boolean =>
        operand.type === 'LogicalExpression' && operand.operator === node.operator;
      const operands = [node.left, node.right].filter((operand) => !isChain(operand) && !literal.test(operand.type));
      return operands.map((operand) => at(operand, node.operator === '&&' ? 'true' : 'false'));
    }
    case 'BinaryExpression': {
      if (!(node.operator in movedBoundaries)) return [];
      const operator = { start: node.left.end, end: node.right.start, text: node.operator };
      return [{ ...at(node, 'boundary'), operator }];
    }
    case 'ExpressionStatement': {
      const call = unwrapped(node.expression);
      return call.type === 'CallExpression' && call.callee.type !== 'Super' ? [at(node.expression, 'drop')] : [];
    }
    default:
      return [];
  }
}

/** Whether the code only asserts or logs. */
function isDiagnostic(node: Node): boolean {
  switch (node.type) {
    case 'CallExpression':
    case 'NewExpression': {
      const { callee } = node;
      if (callee.type === 'Identifier') return assertion.test(callee.name);
      const method = callee.type === 'MemberExpression' ? (nameOf(callee.property) ?? '') : '';
      return assertion.test(method) || logMethod.test(method);
    }
    case 'ExpressionStatement':
      return isDiagnostic(unwrapped(node.expression));
    case 'ThrowStatement':
      return isDiagnostic(node.argument);
    case 'IfStatement':
      return [node.consequent, node.alternate].every((part) => part === null || statementsOf(part).every(isDiagnostic));
    default:
      return false;
  }
}

function unwrapped(node: Node): Node {
  if (node.type === 'ChainExpression') return unwrapped(node.expression);
  const isWrapper = node.type === 'AwaitExpression' || (node.type === 'UnaryExpression' && node.operator === 'void');
  return isWrapper ? unwrapped(node.argument) : node;
}

function statementsOf(node: Node): readonly Node[] {
  return node.type === 'BlockStatement' ? node.body : [node];
}

function declaredName(node: Node): string | undefined {
  if (node.type === 'FunctionDeclaration' || node.type === 'ClassDeclaration') return node.id?.name;
  if (node.type === 'MethodDefinition') return nameOf(node.key);
  if (node.type !== 'VariableDeclarator' || node.init?.type !== 'ArrowFunctionExpression') return undefined;
  return nameOf(node.id);
}

function nameOf(node: Node): string | undefined {
  return node.type === 'Identifier' || node.type === 'PrivateIdentifier' ? node.name : undefined;
}

function childrenOf(node: Node): Node[] {
  const fields = node as unknown as Record<string, Node | (Node | null)[] | null | undefined>;
  return visitorKeys[node.type].flatMap((key) => fields[key] ?? []).filter((child) => child !== null);
}
