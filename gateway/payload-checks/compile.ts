import { parseAvro } from '../registry/avro/format.ts';
import { parseProtobuf } from '../registry/protobuf/format.ts';
import type { Dependency } from '../registry/schema-format.ts';
import type { SchemaContent } from '../registry/types.ts';
import { avroMisfits } from './avro.ts';
import { jsonMisfits } from './json.ts';
import type { FindMisfit } from './misfit.ts';
import { protobufMisfits } from './protobuf.ts';

/**
 * Compiles a validator for a schema, or throws with the reason. Neither compiling nor validating is bounded in time.
 */
export function compileMisfits(content: SchemaContent, dependencies: readonly Dependency[]): FindMisfit {
  const { schema, schemaType, ruleSet } = content;
  // With encoding rules, clients encrypt the whole payload.
  if (ruleSet?.encodingRules?.some(({ disabled }) => disabled !== true)) return () => null;
  switch (schemaType) {
    case 'AVRO':
      return avroMisfits(parseAvro(schema, dependencies, false).schema);
    case 'JSON':
      return jsonMisfits(schema, dependencies);
    case 'PROTOBUF': {
      const parsed = parseProtobuf(schema, dependencies);
      return protobufMisfits((path) => parsed.messageAt(path));
    }
  }
}
