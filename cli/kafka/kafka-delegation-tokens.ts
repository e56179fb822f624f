/** `bin/kafka-delegation-tokens.sh`: creates, renews, expires and describes delegation tokens (KIP-48). */

import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse, throwIfError } from '#client/errors.ts';
import { fromBase64, toBase64 } from '#engine/base/base64.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribedDelegationToken } from '#engine/protocol/generated/describe-delegation-token-response.js';
import { CommandError } from '#features/common/command-error.ts';
import { linePrinter, type PrintLine } from '#features/common/print-line.ts';
import type { Command } from '../kit/command.ts';
import { requiredBootstrapServer, serversOf } from '../kit/connection-options.ts';
import { thrownText } from '../kit/exception-text.ts';
import { OptionError, type ParsedOptions, rejectConflictingOptions } from '../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram, requireOneAction } from '../kit/option-program.ts';
import { connectTool, environmentConfigFor } from '../kit/tool-connection.ts';

const program: OptionProgram = {
  summary:
    'Create, renew, expire and describe delegation tokens, with which clients can authenticate for a limited time.',
  options: [
    requiredBootstrapServer,
    {
      name: 'command-config',
      value: 'file',
      help: 'A file of client properties. Required without env.sh, because only authenticated clients can use tokens.',
    },
    { name: 'create', help: 'Create a token.' },
    { name: 'renew', help: 'Renew a token.' },
    { name: 'expire', help: 'Expire a token.' },
    { name: 'describe', help: 'Show tokens.' },
    {
      name: 'owner-principal',
      value: 'User:name',
      isValueOptional: true,
      help: 'With --create: the owner, if it is another user. With --describe: the owners.',
    },
    {
      name: 'renewer-principal',
      value: 'User:name',
      isValueOptional: true,
      help: 'With --create: another user that may renew the token.',
    },
    {
      name: 'max-life-time-period',
      value: 'ms',
      help: "With --create: the token's maximum lifetime; -1 for the broker's setting.",
    },
    {
      name: 'renew-time-period',
      value: 'ms',
      help: "With --renew: the renewal period; -1 for the broker's setting.",
    },
    {
      name: 'expiry-time-period',
      value: 'ms',
      help: 'With --expire: the time until the token expires; -1 for immediately.',
    },
    { name: 'hmac', value: 'hmac', help: 'With --renew and --expire: the token, as --create printed it.' },
  ],
};

const actions = ['create', 'renew', 'expire', 'describe'] as const;
type Action = (typeof actions)[number];

/** The options that each action requires, and those that belong only to other actions. */
const needed: Readonly<Record<Action, readonly string[]>> = {
  create: ['max-life-time-period'],
  renew: ['hmac', 'renew-time-period'],
  expire: ['hmac', 'expiry-time-period'],
  describe: [],
};
const foreign: Readonly<Record<Action, readonly string[]>> = {
  create: ['hmac', 'renew-time-period', 'expiry-time-period'],
  renew: ['renewer-principal', 'max-life-time-period', 'expiry-time-period', 'owner-principal'],
  expire: ['renewer-principal', 'max-life-time-period', 'renew-time-period', 'owner-principal'],
  describe: ['renewer-principal', 'max-life-time-period', 'renew-time-period', 'expiry-time-period', 'hmac'],
};

export const run: Command = async (parameters, { stdout, stderr }) => {
  const options = parseOptionProgram(program, parameters);
  const say = linePrinter(stdout);
  const action = requireOneAction(options, actions, '--create, --renew, --expire or --describe');
  const hasLogin = environmentConfigFor(options.value('bootstrap-server') ?? '', process.env) !== undefined;
  const missing = ['bootstrap-server', ...(hasLogin ? [] : ['command-config']), ...needed[action]].find(
    (name) => !options.has(name),
  );
  if (missing !== undefined) throw new OptionError(`Missing required argument "[${missing}]"`);
  rejectConflictingOptions(options, action, foreign[action]);
  try {
    await using client = await connectTool(serversOf(options), options.value('command-config'), { stderr });
    await perform[action](client, options, say);
    return 0;
  } catch (error) {
    if (!(error instanceof KafkaError || error instanceof NoResponse)) throw error;
    const text = thrownText(error);
    throw new CommandError(`${text.slice(text.indexOf(': ') + 2)}\n${text}`);
  }
};

const perform: Readonly<Record<Action, (client: Client, options: ParsedOptions, say: PrintLine) => Promise<void>>> = {
  async create(client, options, say) {
    const renewers = principals(options, 'renewer-principal');
    const [owner] = principals(options, 'owner-principal');
    const lifetime = options.integer('max-life-time-period')!;
    say(
      `Calling create token operation with renewers :${principalsText(options.values('renewer-principal'))} , max-life-time-period :${lifetime}`,
    );
    const request = {
      renewers,
      maxLifetimeMs: BigInt(lifetime),
      ownerPrincipalType: owner?.principalType ?? null,
      ownerPrincipalName: owner?.principalName ?? null,
    };
    const made = await client.call(apiKey.CreateDelegationToken, request);
    throwIfError(made.errorCode, 'CreateDelegationToken');
    say(`Created delegation token with tokenId : ${made.tokenId}`);
    const row = { ...made, issueTimestamp: made.issueTimestampMs, expiryTimestamp: made.expiryTimestampMs };
    showTokens([{ ...row, maxTimestamp: made.maxTimestampMs, renewers: renewers as never }], say);
  },

  async renew(client, options, say) {
    const period = options.integer('renew-time-period')!;
    say(`Calling renew token operation with hmac :${options.value('hmac')} , renew-time-period :${period}`);
    const request = { hmac: hmacOf(options), renewPeriodMs: BigInt(period) };
    const { errorCode, expiryTimestampMs } = await client.call(apiKey.RenewDelegationToken, request);
    throwIfError(errorCode, 'RenewDelegationToken');
    say(`Completed renew operation. New expiry date : ${dateText(expiryTimestampMs)}`);
  },

  async expire(client, options, say) {
    const period = options.integer('expiry-time-period')!;
    say(`Calling expire token operation with hmac :${options.value('hmac')} , expire-time-period :${period}`);
    const request = { hmac: hmacOf(options), expiryTimePeriodMs: BigInt(period) };
    const { errorCode, expiryTimestampMs } = await client.call(apiKey.ExpireDelegationToken, request);
    throwIfError(errorCode, 'ExpireDelegationToken');
    say(`Completed expire operation. New expiry date : ${dateText(expiryTimestampMs)}`);
  },

  async describe(client, options, say) {
    const owners = options.has('owner-principal') ? principals(options, 'owner-principal') : null;
    if (owners === null) say('Calling describe token operation for current user.');
    else say(`Calling describe token operation for owners: ${principalsText(options.values('owner-principal'))}`);
    const { errorCode, tokens } = await client.call(apiKey.DescribeDelegationToken, { owners });
    throwIfError(errorCode, 'DescribeDelegationToken');
    showTokens(tokens, say, `Total number of tokens : ${tokens.length}`);
  },
};

interface NamedPrincipal {
  readonly principalType: string;
  readonly principalName: string;
}

/** Throws OptionError. */
function principals(options: ParsedOptions, name: string): NamedPrincipal[] {
  return options.values(name).map((text) => {
    const [, principalType, principalName] = /^([^:]+):(.+)$/s.exec(text.trim()) ?? [];
    if (principalType === undefined || principalName === undefined) {
      throw new OptionError(`expected a string in format principalType:principalName but got ${text}`);
    }
    return { principalType, principalName };
  });
}

/** Throws OptionError. */
function hmacOf(options: ParsedOptions): Uint8Array {
  const bytes = fromBase64(options.value('hmac')!);
  if (bytes === null) throw new OptionError('--hmac is not base64');
  return bytes;
}

function principalsText(principals: readonly string[]): string {
  return `[${principals.join(', ')}]`;
}

const widths = [15, 30, 15, 15, 25, 15, 15, 15] as const;
const columns = ['TOKENID', 'HMAC', 'OWNER', 'REQUESTER', 'RENEWERS', 'ISSUEDATE', 'EXPIRYDATE', 'MAXDATE'];

type ShownToken = Omit<DescribedDelegationToken, 'unknownTaggedFields'>;

/** Prints `before` on its own line, then a table of the tokens with blank lines between the rows. */
function showTokens(tokens: readonly ShownToken[], say: PrintLine, before = ''): void {
  const line = (cells: readonly string[]): string => cells.map((cell, index) => cell.padEnd(widths[index]!)).join(' ');
  say(`${before}\n${line(columns)}`);
  for (const token of tokens) {
    const renewers = token.renewers.map(({ principalType, principalName }) => `${principalType}:${principalName}`);
    const cells = [
      token.tokenId,
      toBase64(token.hmac),
      `${token.principalType}:${token.principalName}`,
      `${token.tokenRequesterPrincipalType}:${token.tokenRequesterPrincipalName}`,
      principalsText(renewers),
      dateText(token.issueTimestamp),
      dateText(token.expiryTimestamp),
      dateText(token.maxTimestamp),
    ];
    say(`\n${line(cells)}`);
  }
}

/** Local time, as Apache Kafka's command shows it. */
function dateText(ms: bigint): string {
  const date = new Date(Number(ms));
  const two = (number: number): string => String(number).padStart(2, '0');
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
  return `${day}T${two(date.getHours())}:${two(date.getMinutes())}`;
}
