/** A mirror selects from the source's lists, so whatever these omit is neither copied nor compared. */
import type { Client } from '#client/client.ts';
import { listingGaps } from '#client/listing.ts';

/** The reasons why source topics or groups may be hidden from the mirror's user. */
export async function sourceGaps(source: Client, includesGroups: boolean): Promise<string[]> {
  const gaps = await Promise.all([listingGaps(source, 'Topic'), includesGroups ? listingGaps(source, 'Group') : []]);
  return gaps.flat().map((gap) => `Only what the source lists for its user was checked. ${gap}`);
}
