import type { Client } from '#client/client.ts';
import { mayOnCluster } from '#client/permitted.ts';
import { HttpError } from '../../common/http-error.ts';
import type { ConsoleServices } from './services.ts';

/** The caller's client, if brokers allow it this operation on the cluster. Throws HttpError. */
export async function clientAllowedTo(
  operation: 'Describe' | 'Alter',
  services: Pick<ConsoleServices, 'client'>,
): Promise<Client> {
  const client = await services.client();
  if (await mayOnCluster(client, operation)) return client;
  throw new HttpError(40301, `User is denied operation ${operation} on the cluster`);
}
