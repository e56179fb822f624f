import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { ConnectOptions, Servers } from '#features/common/connect.ts';
import { thrownText } from './exception-text.ts';
import { firstError } from './first-error.ts';
import { connectTool } from './tool-connection.ts';

/**
 * Connects for the duration of `use`. Kafka and connection errors become a CommandError with the exception name that
 * Apache Kafka's commands show.
 */
export async function withClient<T>(
  servers: Servers,
  configFile: string | undefined,
  options: ConnectOptions,
  use: (client: Client) => Promise<T>,
): Promise<T> {
  try {
    await using client = await connectTool(servers, configFile, options);
    return await use(client);
  } catch (thrown) {
    const error = firstError(thrown);
    if (!(error instanceof KafkaError || error instanceof NoResponse)) throw error;
    throw new CommandError(thrownText(error));
  }
}
