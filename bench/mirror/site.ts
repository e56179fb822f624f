import { type Client, connect } from '#client/client.ts';
import { InProcessCli } from '#test/support/clients/in-process-cli.ts';
import { startBroker } from '../brokers.ts';
import type { Options } from '../options.ts';

/** A cluster of one node. */
export interface Site extends AsyncDisposable {
  readonly address: string;
  readonly port: number;
  readonly pid: number;
  readonly client: Client;
  readonly millrace: InProcessCli;
}

export async function startSite(name: 'ours' | 'peer', options: Options): Promise<Site> {
  const { target } = await startBroker(name, options);
  const { port, pid } = target;
  const address = `127.0.0.1:${port}`;
  const client = await connect({ bootstrap: address });
  const stop = async (): Promise<void> => {
    await client.close();
    await target.stop();
  };
  return { address, port, pid, client, millrace: new InProcessCli(address), [Symbol.asyncDispose]: stop };
}
