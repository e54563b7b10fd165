/** The exported names and types of every entry, as shapes. A type without an exported name is named after its first use. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type TS from '../../../scripts/reference/node_modules/typescript/lib/typescript.js';
import { type Build, ROOT } from '../builds.js';
import type { Model, Shape } from '../shapes.js';

// The project's own compiler has no API.
const ts: typeof TS = createRequire(join(ROOT, 'scripts/reference/package.json'))('typescript');
const { TypeFlags, SymbolFlags } = ts;

const PRIMITIVES: [TS.TypeFlags, Shape][] = [
  [TypeFlags.Any | TypeFlags.Unknown | TypeFlags.Void, 'unknown'],
  [TypeFlags.Never, []],
  [TypeFlags.StringLike, 'string'],
  [TypeFlags.NumberLike, 'number'],
  [TypeFlags.BigIntLike, 'bigint'],
  [TypeFlags.Boolean, 'boolean'],
  [TypeFlags.ESSymbolLike, 'symbol'],
  [TypeFlags.Undefined, 'undefined'],
  [TypeFlags.Null, 'null'],
  [TypeFlags.NonPrimitive, 'object'],
];

/** Members that are no interface: the wording of labels, and the hook by which the agent adds its own routes. */
const NOT_COMPARED = /: (METRICS\.\w+\.label|leaseApi\(2\)\.agent)$/;

export function describeTypes(build: Build): Model {
  const compile = compilerFor(build);
  // A generic alias is described with its default arguments. The compiler applies them only where a source uses the alias.
  const uses = compile('')
    .exports.filter(({ symbol }) => symbol.declarations?.some(isAliasWithDefaults))
    .map(
      ({ at, file, name }) => `'${at}': import(${JSON.stringify(file.replace(/(\.d)?\.(m?)ts$/, '.$2js'))}).${name};`,
    );
  const { checker, exports, probe } = compile(`export interface Defaults { ${uses.join(' ')} }`);
  const defaults = checker.getTypeAtLocation(probe.statements[0]!);

  const exportedTypes = new Map<string, TS.Type>();
  const exportedValues = new Map<string, TS.Type>();
  for (const { at, symbol, isValue } of exports) {
    const use = defaults.getProperty(at);
    if (symbol.flags & SymbolFlags.Type) {
      exportedTypes.set(at, use ? checker.getTypeOfSymbol(use) : checker.getDeclaredTypeOfSymbol(symbol));
    }
    if (isValue) exportedValues.set(at, checker.getTypeOfSymbol(symbol));
  }
  const { shapeOf, named, supertypes } = translator(checker, exportedTypes);
  const shapes = (all: Map<string, TS.Type>) =>
    Object.fromEntries([...all].map(([at, type]) => [at, shapeOf(type, at)]));
  return { types: shapes(exportedTypes), values: shapes(exportedValues), named, supertypes };
}

/** Compiles the entries of the build together with one more source. Each file is parsed only once. */
function compilerFor({ root, entries }: Build) {
  const options: TS.CompilerOptions = {
    module: ts.ModuleKind.NodeNext,
    target: ts.ScriptTarget.ES2025,
    lib: ['lib.es2025.d.ts', 'lib.esnext.disposable.d.ts'],
    strict: true,
    types: ['node'],
    typeRoots: [join(root, 'node_modules/@types')],
  };
  const probeFile = join(root, 'probe.mts');
  const host = ts.createCompilerHost(options);
  const { getSourceFile } = host;
  let program: TS.Program | undefined;
  return (source: string) => {
    host.getSourceFile = (file, given) => {
      if (file === probeFile) return ts.createSourceFile(file, source, given);
      // Most of the text of the dependencies is comments, and parsing them is slow.
      const jsDocParsingMode = ts.JSDocParsingMode[file.includes('/node_modules/') ? 'ParseNone' : 'ParseAll'];
      return (
        program?.getSourceFile(file) ??
        getSourceFile(file, { ...(given as TS.CreateSourceFileOptions), jsDocParsingMode })
      );
    };
    const next = ts.createProgram(
      [...Object.values(entries).map(({ types }) => types), probeFile],
      options,
      host,
      program,
    );
    program = next;
    const checker = next.getTypeChecker();
    const exports = Object.entries(entries).flatMap(([entry, { types: file }]) => {
      const module = checker.getSymbolAtLocation(next.getSourceFile(file)!)!;
      const values = checker
        .getTypeOfSymbol(module)
        .getProperties()
        .map(({ name }) => name);
      return checker.getExportsOfModule(module).map((exported) => {
        const { name, flags } = exported;
        const symbol = flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
        return { at: `${entry}: ${name}`, file, name, symbol, isValue: values.includes(name) };
      });
    });
    return { checker, exports, probe: next.getSourceFile(probeFile)! };
  };
}

const isAliasWithDefaults = (node: TS.Declaration): boolean =>
  ts.isTypeAliasDeclaration(node) && node.typeParameters?.[0]?.default !== undefined;

function translator(checker: TS.TypeChecker, exported: Map<string, TS.Type>) {
  const named: Record<string, Shape> = {};
  const supertypes: Record<string, string[]> = {};
  const publicNames = new Map([...exported].reverse().map(([name, type]) => [type, name]));
  const references = new Map<TS.Type, string>();

  function shapeOf(type: TS.Type, at: string): Shape {
    if (type.flags & TypeFlags.Any && (type as { intrinsicName?: string }).intrinsicName === 'error') {
      throw new Error(`The type of ${at} cannot be resolved.`);
    }
    if (type.flags & TypeFlags.EnumLike && isForeign(type.symbol))
      return checker.getBaseTypeOfLiteralType(type).symbol.name;
    if (type.isStringLiteral() || type.isNumberLiteral()) return JSON.stringify(type.value);
    if (type.flags & TypeFlags.BooleanLiteral) return checker.typeToString(type);
    const primitive = PRIMITIVES.find(([flags]) => type.flags & flags);
    if (primitive) return primitive[1];
    if (type.flags & TypeFlags.Instantiable) {
      const constraint = checker.getBaseConstraintOfType(type);
      return constraint && constraint !== type ? shapeOf(constraint, at) : 'unknown';
    }
    if (checker.isArrayType(type) || checker.isTupleType(type)) return { kind: 'Array', of: argumentsOf(type, at) };
    if (isForeign(type.symbol) && type.symbol.flags & (SymbolFlags.Class | SymbolFlags.Interface)) {
      supertypes[type.symbol.name] ??= supertypesOf(type.symbol);
      const of = argumentsOf(type, at);
      return of.length > 0 ? { kind: type.symbol.name, of } : type.symbol.name;
    }
    const isInline = !publicNames.has(type) && (type.isUnion() || isPlainFunction(type));
    return isInline && !type.aliasSymbol ? expand(type, at) : referenceTo(type, at);
  }

  function referenceTo(type: TS.Type, at: string): Shape {
    if (!references.has(type)) {
      let name = publicNames.get(type) ?? at;
      while (name in named || (!publicNames.has(type) && exported.has(name))) name += "'";
      references.set(type, `#${name}`);
      named[name] = [];
      named[name] = expand(type, name);
    }
    return references.get(type)!;
  }

  function expand(type: TS.Type, at: string): Shape {
    if (type.isUnion()) return union(type.types.map((one) => shapeOf(one, at)));
    if (isPlainFunction(type)) return signatures(type.getCallSignatures(), at);
    const members: Record<string, Shape> = {};
    for (const member of type.getProperties().filter(isPublic)) {
      const name = member.name.replace(/^__@(\w+)@\d+$/, '[$1]');
      Object.assign(members, memberOf(name, member, Boolean(member.flags & SymbolFlags.Optional), `${at}.${name}`));
    }
    for (const index of checker.getIndexInfosOfType(type)) members['[key]?'] = shapeOf(index.type, `${at}[key]`);
    for (const [key, all] of Object.entries({ new: type.getConstructSignatures(), call: type.getCallSignatures() })) {
      const usable = all.filter(({ declaration }) => !declaration || !isHidden(declaration));
      if (usable.length > 0) members[key] = signatures(usable, `${at}.${key}`);
      // The build strips an internal constructor from the declarations, where the class then has the implicit one.
      else if (key === 'new' && all[0]?.declaration && hasTag(all[0].declaration, 'internal'))
        members.new = { kind: 'function', members: {}, returns: shapeOf(all[0].getReturnType(), `${at}.new()`) };
    }
    return { kind: 'object', members, ...(type.symbol?.flags & SymbolFlags.Class && { opaque: true }) };
  }

  function signatures(all: readonly TS.Signature[], at: string): Shape {
    const shapes = all.map((signature): Shape => {
      const parameters = signature.parameters.map((parameter, index) => {
        const declaration = parameter.valueDeclaration as TS.ParameterDeclaration | undefined;
        const optional = Boolean(
          declaration && (declaration.dotDotDotToken || checker.isOptionalParameter(declaration)),
        );
        return memberOf(`${index + 1}`, parameter, optional, `${at}(${index + 1})`);
      });
      const returns = shapeOf(signature.getReturnType(), `${at}()`);
      return { kind: 'function', members: Object.assign({}, ...parameters), returns };
    });
    return union(shapes);
  }

  function memberOf(name: string, symbol: TS.Symbol, optional: boolean, at: string): Record<string, Shape> {
    if (NOT_COMPARED.test(at)) return { [optional ? `${name}?` : name]: 'unknown' };
    const type = checker.getTypeOfSymbol(symbol);
    if (!optional) return { [name]: shapeOf(type, at) };
    const parts = type.isUnion() ? type.types : [type];
    return {
      [`${name}?`]: union(parts.filter(({ flags }) => !(flags & TypeFlags.Undefined)).map((one) => shapeOf(one, at))),
    };
  }

  function argumentsOf(type: TS.Type, at: string): Shape[] {
    const { target } = type as TS.TypeReference;
    const all = target ? checker.getTypeArguments(type as TS.TypeReference) : [];
    return all.slice(0, target?.typeParameters?.length ?? 0).map((one, index) => shapeOf(one, `${at}<${index || ''}>`));
  }

  function supertypesOf(symbol: TS.Symbol): string[] {
    const clauses = (symbol.declarations ?? []).flatMap(
      (one) => (one as TS.ClassLikeDeclaration).heritageClauses ?? [],
    );
    const parents = clauses.flatMap(({ types }) => types.flatMap((one) => checker.getTypeAtLocation(one).symbol ?? []));
    return [...new Set(parents.flatMap((parent) => [parent.name, ...supertypesOf(parent)]))];
  }

  return { shapeOf, named, supertypes };
}

function union(shapes: Shape[]): Shape {
  const isBoolean = shapes.includes('true') && shapes.includes('false');
  const distinct = [
    ...new Set(shapes.map((one) => (isBoolean && (one === 'true' || one === 'false') ? 'boolean' : one))),
  ];
  return distinct.length === 1 ? distinct[0]! : distinct;
}

const isPlainFunction = (type: TS.Type): boolean =>
  type.getCallSignatures().length > 0 && type.getProperties().length === 0;

/** Declared by a dependency or by the language. Such a type is compared by name. */
function isForeign(symbol: TS.Symbol | undefined): boolean {
  return symbol?.declarations?.some((one) => one.getSourceFile().fileName.includes('/node_modules/')) ?? false;
}

function isPublic(member: TS.Symbol): boolean {
  return !/^(#|__#|prototype$)/.test(member.name) && !isForeign(member) && !member.declarations?.some(isHidden);
}

function isHidden(declaration: TS.Declaration): boolean {
  if (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier) return true;
  return hasTag(declaration, 'internal') || hasTag(declaration, 'hidden');
}

const hasTag = (declaration: TS.Declaration, name: string): boolean =>
  ts.getJSDocTags(declaration).some(({ tagName }) => tagName.text === name);
