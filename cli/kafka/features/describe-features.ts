import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { metadataVersionFeature, metadataVersionName } from '#engine/protocol/features.ts';
import { kafkaVersion } from '../../kit/option-program.ts';

/** A line for each feature that the node supports. Throws KafkaError. */
export async function featureLines(client: Client, node: number | undefined): Promise<string[]> {
  const request = { clientSoftwareName: 'millrace', clientSoftwareVersion: kafkaVersion };
  const response = await client.call(apiKey.ApiVersions, request, node === undefined ? {} : { node });
  throwIfError(response.errorCode, 'ApiVersions');
  const epoch = response.finalizedFeaturesEpoch < 0n ? '-' : String(response.finalizedFeaturesEpoch);
  const finalized = new Map(response.finalizedFeatures.map((each) => [each.name, each.maxVersionLevel]));
  return [...response.supportedFeatures]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, minVersion, maxVersion }) =>
      [
        `Feature: ${name.padEnd(40)}`,
        `SupportedMinVersion: ${levelText(name, minVersion).padEnd(15)}`,
        `SupportedMaxVersion: ${levelText(name, maxVersion).padEnd(15)}`,
        `FinalizedVersionLevel: ${levelText(name, finalized.get(name) ?? 0).padEnd(15)}`,
        `Epoch: ${epoch}`,
      ].join('  '),
    );
}

function levelText(feature: string, level: number): string {
  if (feature !== metadataVersionFeature) return String(level);
  return metadataVersionName(level) ?? `UNKNOWN ${level}`;
}
