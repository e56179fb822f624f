import { type Option, OptionError, type ParsedOptions, requireOptions } from '../../kit/option-parser.ts';
import type { OptionProgram } from '../../kit/option-program.ts';
import {
  metadataDecoder,
  offsetsDecoder,
  type RecordDecoder,
  remoteLogDecoder,
  shareStateDecoder,
  textDecoder,
  transactionDecoder,
} from './decoders.ts';

const defaultMaxMessageBytes = 5_242_880;

const options: readonly Option[] = [
  { name: 'files', value: 'FILE,FILE,...', help: 'Required: the files to show, separated by commas.' },
  { name: 'deep-iteration', help: 'Show each record of a batch, too. Decoders and --print-data-log imply it.' },
  { name: 'print-data-log', help: 'Show keys and values as text.' },
  { name: 'skip-record-metadata', help: 'Show only keys and values of records, not their offsets, times and sizes.' },
  { name: 'cluster-metadata-decoder', help: 'Read the records as those of __cluster_metadata.' },
  { name: 'offsets-decoder', help: 'Read the records as those of __consumer_offsets.' },
  { name: 'transaction-log-decoder', help: 'Read the records as those of __transaction_state.' },
  { name: 'share-group-state-decoder', help: 'Read the records as those of __share_group_state.' },
  { name: 'remote-log-metadata-decoder', help: 'Read the records as those of __remote_log_metadata.' },
  {
    name: 'value-decoder-class',
    value: 'CLASS',
    isValueOptional: true,
    help: 'Only org.apache.kafka.tools.api.StringDecoder, which is the default: Java classes cannot be loaded.',
  },
  {
    name: 'key-decoder-class',
    value: 'CLASS',
    isValueOptional: true,
    help: 'Like --value-decoder-class, but for keys.',
  },
  { name: 'index-sanity-check', help: 'Check indexes as a node does when it starts, without showing them.' },
  { name: 'verify-index-only', help: 'Compare indexes with their log, without showing them.' },
  {
    name: 'max-message-size',
    value: 'BYTES',
    help: `The maximum bytes of the log to read per index entry (default: ${defaultMaxMessageBytes}).`,
  },
  { name: 'max-bytes', value: 'BYTES', help: 'Read at most this many bytes of each log.' },
];

export const program: OptionProgram = {
  summary: 'Print the contents of log segments, indexes and snapshots.',
  options,
};

const decoders: Readonly<Record<string, () => Promise<RecordDecoder>>> = {
  'offsets-decoder': offsetsDecoder,
  'transaction-log-decoder': transactionDecoder,
  'cluster-metadata-decoder': metadataDecoder,
  'remote-log-metadata-decoder': remoteLogDecoder,
  'share-group-state-decoder': shareStateDecoder,
};

const classOptions = ['value-decoder-class', 'key-decoder-class'] as const;
const textClasses = ['org.apache.kafka.tools.api.StringDecoder', 'kafka.serializer.StringDecoder'];

export interface DumpPlan {
  readonly files: readonly string[];
  readonly isDeep: boolean;
  readonly skipsMetadata: boolean;
  /** Null omits keys and values. */
  readonly decoder: RecordDecoder | null;
  readonly maxBytes: number | null;
  readonly maxMessageBytes: number;
  readonly isSanityCheck: boolean;
  readonly isVerifyOnly: boolean;
}

/** Throws OptionError. */
export async function planDump(parsed: ParsedOptions): Promise<DumpPlan> {
  requireOptions(parsed, 'files');
  const maxBytes = parsed.integer('max-bytes') ?? null;
  const decoder = await chooseDecoder(parsed);
  return {
    files: parsed.value('files')!.split(',').map(normalizePath),
    isDeep: decoder !== null || parsed.has('deep-iteration'),
    skipsMetadata: parsed.has('skip-record-metadata'),
    decoder,
    maxBytes: maxBytes === 0x7fff_ffff ? null : maxBytes,
    maxMessageBytes: parsed.integer('max-message-size') ?? defaultMaxMessageBytes,
    isSanityCheck: parsed.has('index-sanity-check'),
    isVerifyOnly: parsed.has('verify-index-only'),
  };
}

async function chooseDecoder(parsed: ParsedOptions): Promise<RecordDecoder | null> {
  const named = Object.keys(decoders).find((name) => parsed.has(name));
  if (named !== undefined) return decoders[named]!();
  for (const option of classOptions) {
    const name = parsed.value(option);
    if (name === undefined || textClasses.includes(name)) continue;
    throw new OptionError(`--${option} ${name}: Java classes cannot be loaded here. Keys and values are shown as text`);
  }
  return ['print-data-log', ...classOptions].some((name) => parsed.has(name)) ? textDecoder : null;
}

/** Normalizes a path like Java's File: `a//b/` becomes `a/b`. */
function normalizePath(path: string): string {
  return path.replace(/\/+/g, '/').replace(/(.)\/$/, '$1');
}
