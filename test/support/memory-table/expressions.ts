/** An interpreter of the DynamoDB expressions that the stores send, for the in-memory table. */
import type { Item } from '../../../lib/dynamo/item.js';

type Value = Item[string];

/** An expression's placeholders, and the item before the write. */
export interface Scope {
  readonly names: Record<string, string>;
  readonly values: Item;
  readonly item: Item;
}

type Predicate = (scope: Scope) => boolean;
type Operand = (scope: Scope) => Value | undefined;

/** Memoizes parsing, because the stores send the same expressions repeatedly. */
function memoize<T>(read: (expression: string) => T): (expression: string) => T {
  const known = new Map<string, T>();
  return (expression) => {
    const readBefore = known.get(expression) ?? read(expression);
    known.set(expression, readBefore);
    return readBefore;
  };
}

const predicateOf = memoize((expression) => new Parser(expression).or());

/** Whether a condition holds. */
export const evaluate = (condition: string, scope: Scope): boolean => predicateOf(condition)(scope);

/** One action of an update expression. */
type Change = (item: Item, scope: Scope) => void;

const changesOf = memoize((expression): readonly Change[] => {
  const clauses = /^(?:SET (.*?))?(?: ?REMOVE (.*?))?(?: ?ADD (.*))?$/.exec(expression)!;
  const [sets, removals, additions] = clauses.slice(1).map((clause) => clause?.split(', ') ?? []);
  return [...sets!.map(setting), ...removals!.map(removing), ...additions!.map(adding)];
});

function setting(part: string): Change {
  const [path, right] = part.split(' = ') as [string, string];
  const [first, second] = right.split(' + ').map(operandOf) as [Operand, Operand?];
  return (item, scope) => {
    const value = first(scope)!;
    const sum = () => ({ N: String(Number(value.N) + Number(second!(scope)!.N)) }) as Value;
    item[scope.names[path]!] = second === undefined ? value : sum();
  };
}

const removing =
  (path: string): Change =>
  (item, { names }) => {
    delete item[names[path]!];
  };

/** `ADD`, for a number or a string set. */
function adding(part: string): Change {
  const [path, value] = part.split(' ') as [string, string];
  return (item, { names, values }) => {
    const name = names[path]!;
    const { N, SS } = values[value]!;
    item[name] =
      N === undefined
        ? { SS: [...new Set([...(item[name]?.SS ?? []), ...SS!])] }
        : { N: String(Number(item[name]?.N ?? 0) + Number(N)) };
  };
}

/** Applies an update to the item in place, and returns it. */
export function updated(update: string, item: Item, scope: Scope): Item {
  for (const change of changesOf(update)) change(item, scope);
  return item;
}

const operandOf = (text: string): Operand =>
  text.startsWith(':')
    ? ({ values }) => values[text]
    : ({ names, item }) =>
        text.split('.').reduce<Value | undefined>((at, name) => at?.M?.[names[name]!], { M: item } as Value);

const plain = (value: Value | undefined): string | number | undefined =>
  value?.N === undefined ? value?.S : Number(value.N);
const sizeOf = (value: Value | undefined): number | undefined =>
  value?.S === undefined ? value?.B?.byteLength : Buffer.byteLength(value.S);

/** Parses the subset of condition expressions that the stores use. */
class Parser {
  readonly #tokens: string[];

  constructor(expression: string) {
    this.#tokens = expression.match(/[#:][\w.#]+|[a-z_]+|[A-Z]+|<=|[<=>(),]/g)!;
  }

  or(): Predicate {
    const parts = [this.#and()];
    while (this.#accept('OR')) parts.push(this.#and());
    return (scope) => parts.some((part) => part(scope));
  }

  #and(): Predicate {
    const parts = [this.#one()];
    while (this.#accept('AND')) parts.push(this.#one());
    return (scope) => parts.every((part) => part(scope));
  }

  #one(): Predicate {
    if (this.#accept('(')) {
      const inner = this.or();
      this.#expect(')');
      return inner;
    }
    const token = this.#next();
    if (/^attribute_(not_)?exists$/.test(token)) {
      const [path] = this.#list();
      return (scope) => (path!(scope) === undefined) === (token === 'attribute_not_exists');
    }
    if (token === 'attribute_type') {
      const [path, type] = this.#list();
      return (scope) => Object.hasOwn(path!(scope) ?? {}, type!(scope)!.S!);
    }
    const isSize = token === 'size';
    const left = isSize ? this.#list()[0]! : operandOf(token);
    const of = (scope: Scope) => (isSize ? sizeOf(left(scope)) : plain(left(scope)));
    return this.#comparison(of);
  }

  #comparison(left: (scope: Scope) => string | number | undefined): Predicate {
    const sign = this.#next();
    if (sign === 'IN') {
      const members = this.#list();
      return (scope) => members.some((member) => left(scope) !== undefined && left(scope) === plain(member(scope)));
    }
    const right = operandOf(this.#next());
    const compare = (is: (a: string | number, b: string | number) => boolean, other = right): Predicate => {
      return (scope) => {
        const [a, b] = [left(scope), plain(other(scope))];
        return a !== undefined && b !== undefined && typeof a === typeof b && is(a, b);
      };
    };
    if (sign === '=') return compare((a, b) => a === b);
    if (sign === '<') return compare((a, b) => a < b);
    if (sign === '<=') return compare((a, b) => a <= b);
    if (sign === '>') return compare((a, b) => a > b);
    if (sign !== 'BETWEEN') throw new Error(`${sign} is not supported`);
    this.#expect('AND');
    const [lower, upper] = [compare((a, b) => a >= b), compare((a, b) => a <= b, operandOf(this.#next()))];
    return (scope) => lower(scope) && upper(scope);
  }

  #list(): Operand[] {
    this.#expect('(');
    const operands = [operandOf(this.#next())];
    while (this.#accept(',')) operands.push(operandOf(this.#next()));
    this.#expect(')');
    return operands;
  }

  #next(): string {
    return this.#tokens.shift() ?? '';
  }

  #accept(token: string): boolean {
    if (this.#tokens[0] !== token) return false;
    this.#tokens.shift();
    return true;
  }

  #expect(token: string): void {
    if (!this.#accept(token)) throw new Error(`${token} was expected before ${this.#tokens.join(' ')}`);
  }
}
