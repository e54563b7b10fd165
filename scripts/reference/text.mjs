/** Renders doc comments and tables as Markdown, and types as TypeScript. */

export function table(head, rows) {
  const cells = [head, ...rows].map((row) =>
    row.map((cell) => cell.replace(/\s*\n\s*/g, ' ').replace(/(?<!\\)\|/g, '\\|')),
  );
  return [cells[0], head.map(() => '---'), ...cells.slice(1)].map((row) => `| ${row.join(' | ')} |`).join('\n');
}

/** A reflection's doc comment. For a function or accessor, TypeDoc puts it on the signature. */
export const commentOf = (it) => it?.comment ?? it?.signatures?.[0]?.comment ?? it?.getSignature?.comment;

/** A doc comment as Markdown, with links that work from `docs/reference`. */
export function prose(parts = []) {
  return parts
    .map((part) => {
      if (part.kind === 'text' || part.kind === 'code') return part.text;
      // Links in doc comments go through the repository's root.
      if (part.kind === 'relative-link') return part.text.replace(/^(\.\.\/)+/, '../../').replace('../../docs/', '../');
      return `\`${part.text}\``;
    })
    .join('')
    .trim();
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

const member = (it) => {
  const optional = it.flags.isOptional ? '?' : '';
  const [signature] = it.signatures ?? [];
  if (signature)
    return `${it.name}${optional}${generics(signature)}(${parameters(signature)}): ${typeText(signature.type)}`;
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
