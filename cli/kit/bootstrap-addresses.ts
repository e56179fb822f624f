import { CommandError } from '#features/common/command-error.ts';

const address = /^(?:\[[0-9a-f:.%\w]+\]|[^:[\]/,\s]+):\d{1,5}$/i;

/** Validates a required `--bootstrap-server` value. Throws CommandError. */
export function requireAddresses(text: string | undefined): string {
  if (text === undefined || text.trim() === '')
    throw new CommandError('Error while validating the bootstrap address\n');
  const isValid = text.split(',').every((each) => address.test(each.trim()));
  if (isValid) return text;
  throw new CommandError('Please provide valid host:port like host1:9091,host2:9092\n');
}
