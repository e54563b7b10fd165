/** Renders options, fields, methods and string unions as the tables of the pages in `manual-pages.mjs`. */
import { ReflectionKind } from 'typedoc';
import { commentOf, prose, table, typeText, wordsNamed } from './text.mjs';

export const textOf = (it) => prose(commentOf(it)?.summary);

export const paragraphsOf = (text) => text.trim().split(/\s*\n\s*\n/);
const code = (text) => `\`${text}\``;

/** The names as code in a sentence: `a`, `b` and `c`. */
export const namesOf = (fields) => new Intl.ListFormat('en-GB').format(fields.map(({ name }) => code(name)));

/** The properties of an interface, a class or a type alias. The required ones come first, and the trace context last. */
export function fieldsOf(it) {
  const all = it.type ? propertiesOf(it.type) : it.children;
  const fields = all.filter((child) => child.kindOf(ReflectionKind.Property | ReflectionKind.Accessor));
  const orderOf = ({ flags, name }) => Number(flags.isOptional) + Number(['traceparent', 'tracestate'].includes(name));
  return fields.toSorted((one, other) => orderOf(one) - orderOf(other));
}

function propertiesOf(type) {
  if (type.type === 'reflection') return type.declaration.children;
  if (type.type === 'union' || type.type === 'intersection') {
    return [...new Map(type.types.flatMap(propertiesOf).map((field) => [field.name, field])).values()];
  }
  if (type.name !== 'Omit') return fieldsOf(type.reflection);
  const [whole, keys] = type.typeArguments;
  const omitted = (keys.types ?? [keys]).map(({ value }) => value);
  return propertiesOf(whole).filter(({ name }) => !omitted.includes(name));
}

/** The fields that `others` does not have with the same description. */
export const without = (fields, others) =>
  fields.filter((field) => !others.some((other) => other.name === field.name && textOf(other) === textOf(field)));

/** A sentence that starts with "Default". A full stop in a code span or a link's target does not end it. */
const DEFAULT_SENTENCE = /(?<=^|[.*]\s+|\n\n)Default:?\s+((?:`[^`]*`|[^`])+?)\.(?:[ \n](?!\n)|(?=\n)|$)/;

/**
 * Splits an option's doc comment into its default and the rest.
 * @throws if a needed default is missing, or if there is no other description
 */
function splitDefault(name, text, needsDefault) {
  const [sentence = '', value] = DEFAULT_SENTENCE.exec(text) ?? [];
  const meaning = text.replace(sentence, '').trim();
  if (needsDefault && value === undefined) {
    throw new Error(`The doc comment of ${name} needs a sentence that starts with "Default".`);
  }
  if (meaning === '') throw new Error(`The doc comment of ${name} must say what it means.`);
  return { value, meaning };
}

/**
 * Returns the functions that render one page's tables.
 * @param anchors the heading on this page that explains a type, by the type's name
 */
export function tablesWith(anchors) {
  function typeCell(type) {
    const written = typeText(type);
    const text = Object.hasOwn(anchors, written) ? written : (wordsNamed(written)?.join(' | ') ?? written);
    const explained = text.match(/\w+/g).find((word) => Object.hasOwn(anchors, word));
    return explained ? `[${code(text)}](#${anchors[explained]})` : code(text);
  }

  /** A table whose last column has each description's first paragraph. The other paragraphs follow the table. */
  function described(head, rows) {
    const details = [];
    const cells = rows.map(({ name, middle, meaning }) => {
      const [first = '', ...rest] = paragraphsOf(meaning);
      if (rest.length === 0) return [code(name), ...middle, first];
      details.push(`#### More about ${code(name)}`, ...rest);
      return [code(name), ...middle, `${first} [More below](#more-about-${name.toLowerCase()}).`];
    });
    return [table(head, cells), ...details].join('\n\n');
  }

  return {
    /** @param given the cells that the source cannot give, by option: `{ cron: { value: '...' } }` */
    options: (fields, given = {}) =>
      described(
        ['option', 'type', 'default', 'meaning'],
        fields.map((field) => {
          const needsDefault = field.flags.isOptional && given[field.name]?.value === undefined;
          const { value, meaning } = splitDefault(field.getFriendlyFullName(), textOf(field), needsDefault);
          const cells = { type: typeCell(field.type), value: value ?? '**required**', ...given[field.name] };
          return { name: field.name, middle: [cells.type, cells.value], meaning };
        }),
      ),

    fields: (fields, head = ['property', 'type', 'meaning']) =>
      described(
        head,
        fields.map((field) => ({
          name: field.name,
          middle: [typeCell(field.type ?? field.getSignature.type)],
          meaning: textOf(field),
        })),
      ),

    /** Each method's call, result and first paragraph. */
    methods: (methods) =>
      table(
        ['method', 'returns', 'what it does'],
        methods.map((method) => {
          const [{ parameters = [], type }] = method.signatures;
          const list = parameters.map(({ name, flags, defaultValue }) =>
            flags.isOptional || defaultValue ? `${name}?` : name,
          );
          const call = `${method.flags.isStatic ? `${method.parent.name}.` : ''}${method.name}(${list.join(', ')})`;
          return [code(call), typeCell(type), paragraphsOf(textOf(method))[0]];
        }),
      ),
  };
}

/** The methods of a class or an interface, without `Symbol.asyncDispose`. */
export const methodsOf = (it) =>
  it.children.filter((child) => child.kindOf(ReflectionKind.Method) && !child.name.startsWith('['));

/**
 * Renders the list in a doc comment, whose items have the form "- `name`: meaning", as a table.
 * @throws if one of `names` has no item
 */
export function listTable(head, it, names) {
  const items = [...textOf(it).matchAll(/^- `([^`]+)`: (.*(?:\n {2}.*)*)/gm)];
  const missing = names.filter((name) => !items.some(([, listed]) => listed === name));
  if (missing.length > 0) throw new Error(`The doc comment of ${it.name} does not list ${missing.join(', ')}.`);
  return table(
    [head, 'meaning'],
    items.map(([, name, meaning]) => [code(name), meaning.replace(/^[a-z]/, (letter) => letter.toUpperCase())]),
  );
}

/** The members of a union of string literals. */
export const wordsOf = ({ type }) => type.types.map(({ value }) => value);
