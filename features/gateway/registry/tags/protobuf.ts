import { itemsOf, type Message, type Option, type OptionValue } from '../protobuf/model.ts';
import { nameIn } from '../protobuf/name-table.ts';
import { readText } from '../protobuf/read-text.ts';
import { writeText } from '../protobuf/write-text.ts';
import type { Entity, TaggableSchema } from './entity.ts';

/** Paths are `Outer.Inner` and `Outer.Inner.field`, without the package. Requests may name a field's oneof before it. */
export function taggableProtobuf(canonical: string): TaggableSchema {
  const file = readText(canonical);
  return { entities: file.messages.flatMap((each) => entitiesIn(each, '')), text: () => writeText(file) };
}

function entitiesIn(message: Message, scope: string): Entity[] {
  const path = nameIn(scope, message.name);
  const fields = [...message.oneofs, { name: '', fields: message.fields }].flatMap((oneof) =>
    oneof.fields.map((field): Entity => {
      const paths = { path: `${path}.${field.name}`, alias: `${path}.${nameIn(oneof.name, field.name)}` };
      return { type: 'sr_field', ...paths, ...tagsInOption(field, 'confluent.field_meta') };
    }),
  );
  return [
    { type: 'sr_record', path, alias: path, ...tagsInOption(message, 'confluent.message_meta') },
    ...fields,
    ...message.messages.flatMap((each) => entitiesIn(each, path)),
  ];
}

/** The option may be written whole, `(meta) = { tags: "A" }`, or by field, `(meta).tags = "A"`. An edit writes it whole. */
function tagsInOption(holder: { options: readonly Option[] }, meta: string): Pick<Entity, 'tags' | 'setTags'> {
  const isMeta = ({ name }: Option): boolean =>
    name.length <= 2 && name[0]!.isExtension && name[0]!.name.replace(/^\./, '') === meta;
  const merged = (): Map<string, OptionValue> => {
    const all = holder.options.filter(isMeta).flatMap(entriesOf);
    const joined = [...Map.groupBy(all, ([key]) => key)].map(([key, same]): [string, OptionValue] => [
      key,
      same.length === 1 ? same[0]![1] : { kind: 'list', items: same.flatMap(([, value]) => itemsOf(value)) },
    ]);
    return new Map(joined);
  };
  return {
    tags: () => {
      const tags = merged().get('tags');
      return (tags === undefined ? [] : itemsOf(tags)).flatMap((tag) => (tag.kind === 'text' ? [tag.text] : []));
    },
    setTags: (tags) => {
      const entries = merged();
      if (tags.length === 0) entries.delete('tags');
      else entries.set('tags', { kind: 'list', items: tags.map((text) => ({ kind: 'text', text })) });
      const option: Option = { name: [{ name: meta, isExtension: true }], value: { kind: 'map', entries } };
      holder.options = [...holder.options.filter((each) => !isMeta(each)), ...(entries.size === 0 ? [] : [option])];
    },
  };
}

function entriesOf({ name: [, field], value }: Option): [string, OptionValue][] {
  if (field !== undefined) return [[field.name, value]];
  return value.kind === 'map' ? [...value.entries] : [];
}
