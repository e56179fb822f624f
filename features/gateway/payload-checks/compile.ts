import type { SchemaContent } from '../../common/schemas/types.ts';
import { parseAvro } from '../registry/avro/format.ts';
import { parseProtobuf } from '../registry/protobuf/format.ts';
import type { Dependency } from '../registry/schema-format.ts';
import { avroValidator } from './avro.ts';
import { jsonValidator } from './json.ts';
import { protobufValidator } from './protobuf.ts';
import type { PayloadValidator } from './schema-violation.ts';

/**
 * Compiles a validator for a schema, or throws with the reason. Neither compiling nor validating is bounded in time.
 */
export function compileValidator(content: SchemaContent, dependencies: readonly Dependency[]): PayloadValidator {
  const { schema, schemaType, ruleSet } = content;
  // With encoding rules, clients encrypt the whole payload.
  if (ruleSet?.encodingRules?.some(({ disabled }) => disabled !== true)) return () => null;
  switch (schemaType) {
    case 'AVRO':
      return avroValidator(parseAvro(schema, dependencies, false).schema);
    case 'JSON':
      return jsonValidator(schema, dependencies);
    case 'PROTOBUF': {
      const parsed = parseProtobuf(schema, dependencies);
      return protobufValidator((path) => parsed.messageAt(path));
    }
  }
}
