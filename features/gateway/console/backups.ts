import { existsSync } from 'node:fs';
import pMap from 'p-map';
import { type ObjectStore, StoreError } from '#engine/base/object-store.ts';
import { StoreSettingsError } from '#engine/buckets/store-settings.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { BackupDestination } from '../../backup/format/destination.ts';
import { EncryptedBackup } from '../../backup/format/documents.ts';
import type { Manifest } from '../../backup/format/manifest.ts';
import { isComplete } from '../../backup/omissions.ts';
import { sumOf } from '../../balance/model.ts';
import { CommandError } from '../../common/command-error.ts';
import type { Route } from '../http/route.ts';
import { clientAllowedTo } from './cluster-access.ts';
import type { ConsoleServices } from './services.ts';

/** The number of most recent backups listed per destination. */
const maxListed = 30;
const maxWarnings = 20;
/** A large cluster's manifest can be several megabytes. */
const manifestsAtOnce = 4;

export interface BackupSettings {
  /** Directories and `s3://bucket/prefix` URLs. They come only from the config, never from a request. */
  readonly addresses: readonly string[];
  /** May have the `rsm.config.storage.*` keys of a broker. */
  readonly properties: ReadonlyMap<string, string>;
}

export function backupSettings(properties: ReadonlyMap<string, string>): BackupSettings {
  const addresses = (properties.get('millrace.http.backups') ?? '').split(',').flatMap((each) => each.trim() || []);
  return { addresses, properties };
}

/** The equivalent of `millrace backup list`. */
export function backupRoutes(services: ConsoleServices): Route[] {
  const { addresses, properties } = services.backups;
  const lists = addresses.map((address) => new BackupList(address, properties));
  return [
    {
      method: 'GET',
      path: '/console/api/backups',
      summary: 'The newest backups in each destination of millrace.http.backups',
      handle: async () => {
        const { clusterId } = await (await clientAllowedTo('Describe', services)).call(apiKey.DescribeCluster, {});
        return { clusterId, nowMs: Date.now(), destinations: await Promise.all(lists.map((each) => each.read())) };
      },
    },
  ];
}

class BackupList {
  private readonly address: string;
  private readonly properties: ReadonlyMap<string, string>;
  /** Cached by backup ID, since manifests are immutable. */
  private known = new Map<string, object>();
  private reading: Promise<object> | null = null;

  constructor(address: string, properties: ReadonlyMap<string, string>) {
    this.address = address;
    this.properties = properties;
  }

  /** Concurrent requests share one read. */
  read(): Promise<object> {
    this.reading ??= this.open().finally(() => {
      this.reading = null;
    });
    return this.reading;
  }

  private async open(): Promise<object> {
    // Credentials in an address are refused, and must not be shown with that error.
    const address = this.address.replace(/\/\/.*@/, '//');
    if (!address.includes('://') && !existsSync(address))
      return { address, problem: "The directory does not exist on the gateway's machine." };
    const { openAddress, withOverrides } = await import('#engine/buckets/open-address.ts');
    const { BackupDestination } = await import('../../backup/format/destination.ts');
    let objects: ObjectStore | undefined;
    try {
      objects = await openAddress(this.address, withOverrides(this.address, this.properties).properties);
      return { address, ...(await this.list(new BackupDestination(objects))) };
    } catch (error) {
      if (!(error instanceof StoreError || error instanceof StoreSettingsError)) throw error;
      return { address, problem: error.message };
    } finally {
      objects?.close();
    }
  }

  private async list(destination: BackupDestination): Promise<object> {
    const all = await destination.backupIds();
    const ids = all.slice(-maxListed).reverse();
    const known = new Map<string, object>();
    const unreadable: string[] = [];
    const encrypted = new Set<string>();
    await pMap(
      ids,
      async (id) => {
        try {
          known.set(id, this.known.get(id) ?? summaryOf(await destination.manifest(id)));
        } catch (error) {
          if (!(error instanceof CommandError)) throw error;
          if (error instanceof EncryptedBackup) encrypted.add(id);
          else unreadable.push(error.message);
        }
      },
      { concurrency: manifestsAtOnce },
    );
    this.known = known;
    return {
      count: all.length,
      backups: ids.flatMap((id) => known.get(id) ?? []),
      encrypted: ids.filter((id) => encrypted.has(id)).map((id) => ({ id, takenAtMs: timeOf(id) })),
      unreadable,
    };
  }
}

/** An id begins with its time, as in `20260101T120000000Z`. */
function timeOf(id: string): number {
  return Date.parse(id.replace(/^(.{4})(..)(..)T(..)(..)(..)(...)Z.*/, '$1-$2-$3T$4:$5:$6.$7Z'));
}

function summaryOf({ id, clusterId, takenAtMs, selection, topics, addedBytes, warnings }: Manifest): object {
  return {
    id,
    clusterId,
    takenAtMs,
    selection,
    topics: topics.length,
    sizeBytes: sumOf(topics, ({ sizeBytes }) => sizeBytes),
    addedBytes,
    isComplete: isComplete({ warnings }),
    warningCount: warnings.length,
    warnings: warnings.slice(0, maxWarnings),
  };
}
