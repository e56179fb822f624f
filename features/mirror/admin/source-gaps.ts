/** A mirror selects from the source's lists, so whatever these omit is neither copied nor compared. */
import { describeAcls } from '#client/acls.ts';
import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { listingGaps } from '#client/listing.ts';

/** The reasons why source topics or groups may be hidden from the mirror's user. */
export async function sourceGaps(source: Client, includesGroups: boolean): Promise<string[]> {
  const gaps = await Promise.all([listingGaps(source, 'Topic'), includesGroups ? listingGaps(source, 'Group') : []]);
  return gaps.flat().map((gap) => `Only what the source lists for its user was checked. ${gap}`);
}

/** Why it cannot be proven that nothing is left out, given the result of `sourceGaps`; null if it can. */
export async function hiddenText(source: Client, gaps: readonly string[]): Promise<string | null> {
  if (gaps.length === 0) return null;
  // Groups without a coordinator are missing from the list whatever the user's permissions are.
  const outage = gaps.find((gap) => gap.includes('may be missing, because'));
  if (outage !== undefined) return `${outage} Try again when the source has recovered.`;
  try {
    // A check of the user's permissions may have failed, but without an authorizer the source hides nothing.
    if ((await describeAcls(source)) === null) return null;
  } catch (error) {
    if (!isError(error)) throw error;
  }
  return `${gaps[0]} Grant that at the source, or accept it with --waive-hidden.`;
}
