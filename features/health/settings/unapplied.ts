import type { DescribeConfigsResourceResult } from '#engine/protocol/generated/describe-configs-response.js';
import type { Diagnostic } from '../../common/diagnostic.ts';
import { abbreviateList } from '../../common/text/names-text.ts';
import { printable } from '../../common/text/printable.ts';

export interface Setting
  extends Pick<DescribeConfigsResourceResult, 'name' | 'value' | 'configSource' | 'isSensitive'> {
  readonly synonyms: readonly { readonly name: string; readonly value: string | null; readonly source: number }[];
}

export interface BrokerSettings {
  readonly node: number;
  readonly isMillrace: boolean;
  readonly settings: readonly Setting[];
}

/** A setting of one node that does not apply. */
export interface UnappliedSetting {
  readonly node: number;
  /** Completes the sentence "On node 1, …". */
  readonly what: string;
  readonly advice: string;
  readonly commands: readonly string[];
  /** The stored value can lose records, and no file asks for it. */
  readonly isUnsafe?: boolean;
}

/** @param entity a broker's ID, `default` for all brokers, or a topic. */
export function alterCommand(server: string, entity: number | 'default' | { topic: string }, change: string): string {
  const broker = entity === 'default' ? '--entity-default' : `--entity-name ${entity}`;
  const named = typeof entity === 'object' ? `topics --entity-name ${entity.topic}` : `brokers ${broker}`;
  return `kafka-configs.sh --bootstrap-server ${server} --alter --entity-type ${named} ${change}`;
}

/** One warning for all nodes with the same problem. An override may be deliberate, so only an unsafe one changes the exit code. */
export function warningsOf(found: readonly UnappliedSetting[]): Diagnostic[] {
  return Array.from(
    Map.groupBy(found, ({ what }) => what),
    ([what, same]) => {
      const nodes = same.map(({ node }) => node).sort((a, b) => a - b);
      const commands = new Set(same.flatMap((each) => each.commands));
      return {
        what: printable(`On node ${abbreviateList(nodes.map(String))}, ${what}.`),
        advice: [same[0].advice, ...commands].map(printable).join('\n  '),
        isAdvanceNotice: !same[0].isUnsafe,
      };
    },
  );
}
