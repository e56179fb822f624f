/** The addresses and CAs with which an application reaches the cluster and its schema registry. */
import { addressText } from '#client/addresses.ts';
import { isError } from '#client/call-leaders.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { isLoopback } from '#engine/base/host-address.ts';
import { readTrustStore } from '#engine/io/tls/stores.ts';
import { httpAddress, parseGatewayListeners } from '#engine/metadata/config/http-listeners.ts';
import { tlsSettings } from '#engine/security/tls-settings.ts';
import { clientSettings } from '#features/common/connect.ts';
import type { Sources } from '#features/declare/steps.ts';
import { describeCluster } from '../../kit/describe-cluster.ts';
import type { ClientAccess } from './client-texts.ts';

export interface AppConnection extends Pick<ClientAccess, 'servers' | 'tls'> {
  readonly registries: readonly string[];
}

const allInterfaces = ['', '0.0.0.0', '::'];

/** @param properties the administrator's, whose listener the application uses too. */
export async function connectionOf(sources: Sources, properties: ReadonlyMap<string, string>): Promise<AppConnection> {
  // Brokers that are down at the moment belong in the settings too.
  const brokers = (await describeCluster(sources.client, {}, true)).brokers.toSorted((a, b) => a.brokerId - b.brokerId);
  const servers = brokers.map(addressText);
  const registries = [...new Set((await Promise.all(brokers.map((each) => registriesOf(each, sources)))).flat())];
  if (clientSettings(properties).tls === undefined) return { servers, registries, tls: null };
  const trusted = await readTrustStore(tlsSettings((key) => properties.get(key)?.trim() ?? null).trustStore);
  return { servers, registries, tls: { trusted: trusted?.join('') ?? null } };
}

/** At most one URL, with HTTPS if possible. */
async function registriesOf(
  { brokerId, host, isFenced }: { readonly brokerId: number; readonly host: string; readonly isFenced: boolean },
  { client, note }: Sources,
): Promise<string[]> {
  const omit = (reason: string): string[] => {
    note(`the settings name no schema registry on broker ${brokerId}: ${reason}`);
    return [];
  };
  if (isFenced) return omit('it is down');
  try {
    const target = { node: brokerId, timeoutMs: 10_000 };
    const [configs = []] = await describeConfigs(client, [{ type: resourceType.broker, name: `${brokerId}` }], {
      target,
    });
    const texts = configs.find(({ name }) => name === 'millrace.http.listeners')?.value?.match(/[^,\s]+/g) ?? [];
    const reachable = parseGatewayListeners(texts, new Map())
      .map((each) => (allInterfaces.includes(each.host) ? { ...each, host } : each))
      .filter((each) => isLoopback(host) || !isLoopback(each.host));
    const listener = reachable.find(({ isEncrypted }) => isEncrypted) ?? reachable[0];
    return listener === undefined ? [] : [httpAddress(listener, listener.port)];
  } catch (error) {
    if (!isError(error)) throw error;
    return omit(error.message);
  }
}
