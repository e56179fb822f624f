import type { Enum, Field, Message, Option, ProtoFile, Service } from './model.ts';

/** The same file without extensions and the options that they define, for clients that do not know them. */
export function withoutExtensions(file: ProtoFile): ProtoFile {
  return {
    ...file,
    options: withoutCustomOptions(file.options),
    messages: file.messages.map(plainMessage),
    enums: file.enums.map(plainEnum),
    extensions: [],
    services: file.services.map(
      (service): Service => ({ ...withPlainOptions(service), methods: service.methods.map(withPlainOptions) }),
    ),
  };
}

/** Drops custom options, except for Confluent's, which its clients need. */
function withoutCustomOptions(options: readonly Option[]): Option[] {
  return options.filter(({ name: [part] }) => !part!.isExtension || part!.name.startsWith('confluent.'));
}

function withPlainOptions<Of extends { readonly options: readonly Option[] }>(of: Of): Of {
  return { ...of, options: withoutCustomOptions(of.options) };
}

function plainMessage(message: Message): Message {
  const fields = (of: readonly Field[]): Field[] => of.map(withPlainOptions);
  return {
    ...withPlainOptions(message),
    fields: fields(message.fields),
    oneofs: message.oneofs.map((oneof) => ({ ...withPlainOptions(oneof), fields: fields(oneof.fields) })),
    extensionRanges: [],
    extensions: [],
    messages: message.messages.map(plainMessage),
    enums: message.enums.map(plainEnum),
  };
}

function plainEnum(of: Enum): Enum {
  return { ...withPlainOptions(of), values: of.values.map(withPlainOptions) };
}
