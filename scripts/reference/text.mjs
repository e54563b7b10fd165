/** Renders doc comments and tables as Markdown, and types as TypeScript. */
import { ReflectionKind } from 'typedoc';

export function table(head, rows) {
  const cells = [head, ...rows].map((row) =>
    row.map((cell) => cell.replace(/\s*\n\s*/g, ' ').replace(/(?<!\\)\|/g, '\\|')),
  );
  return [cells[0], head.map(() => '---'), ...cells.slice(1)].map((row) => `| ${row.join(' | ')} |`).join('\n');
}

/** A reflection's doc comment. For a function or accessor, TypeDoc puts it on the signature. */
export const commentOf = (it) => it?.comment ?? it?.signatures?.[0]?.comment ?? it?.getSignature?.comment;

/** A doc comment as Markdown. `link(reflection)` returns the URL of an export. */
export function prose(parts = [], link = () => undefined) {
  return parts
    .map((part) => {
      if (part.kind === 'text' || part.kind === 'code') return part.text;
      // Links in doc comments go through the repository's root, which is three folders above the pages.
      if (part.kind === 'relative-link') return part.text.replace(/^(\.\.\/)+/, '../../../');
      const label = `\`${part.text}\``;
      const to = typeof part.target === 'object' ? link(part.target) : undefined;
      return to === undefined ? label : `[${label}](${to})`;
    })
    .join('')
    .trim();
}

/** The blocks of one tag: `@throws`, `@returns`, `@example`. */
export const blocks = (it, tag, link) =>
  (commentOf(it)?.blockTags ?? []).filter((block) => block.tag === tag).map((block) => prose(block.content, link));

export function firstSentence(it) {
  const text = prose(commentOf(it)?.summary).replace(/\s+/g, ' ');
  return /^.*?[.:](?= [A-Z`[]|$)/.exec(text)?.[0].replace(/:$/, '.') ?? text;
}

const parameters = (signature) =>
  (signature.parameters ?? [])
    .map(
      (it) =>
        `${it.flags.isRest ? '...' : ''}${it.name}${it.flags.isOptional || it.defaultValue ? '?' : ''}: ${typeText(it.type)}`,
    )
    .join(', ');

const generics = (signature) => {
  const list = (signature.typeParameters ?? []).map(
    (it) =>
      it.name + (it.type ? ` extends ${typeText(it.type)}` : '') + (it.default ? ` = ${typeText(it.default)}` : ''),
  );
  return list.length === 0 ? '' : `<${list.join(', ')}>`;
};

/** A function or method declaration. */
export function signatureText(signature, name, arrow = ':') {
  const result = signature.kind === ReflectionKind.ConstructorSignature ? '' : `${arrow} ${typeText(signature.type)}`;
  return `${name}${generics(signature)}(${parameters(signature)})${result}`;
}

const member = (it) => {
  const optional = it.flags.isOptional ? '?' : '';
  if (it.signatures?.length > 0) return `${it.name}${optional}${signatureText(it.signatures[0], '')}`;
  return `${it.flags.isReadonly ? 'readonly ' : ''}${it.name}${optional}: ${typeText(it.type)}`;
};

/** The names of exported string literal unions. The compiler inlines some of them, but readers want the name. */
const namesOfWords = new Map();
const wordsByName = new Map();
const keyOfWords = (list) => [...list].sort().join(' ');
export function nameWords(name, list) {
  namesOfWords.set(keyOfWords(list), name);
  wordsByName.set(name, list);
}
/** The members of the exported string literal union with this name, as TypeScript. */
export const wordsNamed = (name) => wordsByName.get(name);
const nameOfWords = ({ types }) => namesOfWords.get(keyOfWords(types.map(typeText)));

/** A type as TypeScript, on one line. */
export function typeText(type) {
  switch (type?.type) {
    case undefined:
      return 'unknown';
    case 'reflection': {
      const { signatures, children = [] } = type.declaration;
      if (signatures?.length > 0) return `(${parameters(signatures[0])}) => ${typeText(signatures[0].type)}`;
      return children.length === 0 ? '{}' : `{ ${children.map(member).join('; ')} }`;
    }
    case 'union':
      return nameOfWords(type) ?? type.types.map(operand).join(' | ');
    case 'intersection':
      return type.types.map(operand).join(' & ');
    case 'array':
      return `${operand(type.elementType)}[]`;
    case 'typeOperator':
      return `${type.operator} ${typeText(type.target)}`;
    case 'literal':
      return typeof type.value === 'string' ? `'${type.value}'` : String(type.value);
    case 'reference': {
      const args = type.typeArguments ?? [];
      return type.name + (args.length === 0 ? '' : `<${args.map(typeText).join(', ')}>`);
    }
    default:
      return type.toString();
  }
}

/** A type, parenthesised where precedence requires it. */
function operand(type) {
  const text = typeText(type);
  const isFunction = type.type === 'reflection' && type.declaration.signatures?.length > 0;
  return isFunction || (type.type === 'union' && type.types.length > 1) ? `(${text})` : text;
}

/** The exported types that a type refers to. */
export function mentioned(type, found = new Set()) {
  if (type === undefined) return found;
  if (type.type === 'reference' && type.reflection) found.add(type.reflection);
  for (const part of [...(type.types ?? []), ...(type.typeArguments ?? [])]) mentioned(part, found);
  for (const part of [type.elementType, type.target]) if (part?.type) mentioned(part, found);
  const inner = type.type === 'reflection' ? type.declaration : undefined;
  for (const child of inner?.children ?? []) mentioned(child.type, found);
  for (const signature of inner?.signatures ?? []) mentionedBy(signature, found);
  return found;
}

/** The exported types that a signature refers to. */
export function mentionedBy(signature, found = new Set()) {
  for (const it of signature.parameters ?? []) mentioned(it.type, found);
  return mentioned(signature.type, found);
}
