/** The README's table: the headline rows of the results page, and Millrace's worst row from any of its tables. */
import { daggerOf, labelOf, quotientOf, tableLines, valuesOf, verdictOf, withPeer, words } from './cells.ts';
import { allResults, type Reports, type Result } from './results.ts';
import { apacheKafka, type Language } from './rows.ts';

const isLoss = ({ judged }: Result): boolean => judged?.verdict === 'worse';

/**
 * The largest decided loss, or else the row with the least favourable quotient. One stall of the host can set a pooled
 * percentile, so those only count if they are decided.
 */
function worstOf<T extends Result>(results: readonly T[]): T | undefined {
  const losses = results.filter(isLoss);
  const candidates = losses.length > 0 ? losses : results.filter(({ row, judged }) => judged !== null && !row.pooledOf);
  return candidates.toSorted((a, b) => quotientOf(a.judged!) - quotientOf(b.judged!))[0];
}

/** The median of the rounds' p99 can hide stalls, so it never stands without the pooled p99. */
function valuesWithPooled(result: Result, results: readonly Result[], language: Language): string[] {
  const values = valuesOf(result, language);
  const pooled = results.find(({ row }) => row.pooledOf === result.row);
  if (pooled === undefined) return values;
  return valuesOf(pooled, language).map((value, side) => `${values[side]} (${words[language].pooled} ${value})`);
}

export function renderHeadlines(reports: Reports, language: Language): string {
  const results = allResults(reports);
  const worst = worstOf(results);
  const headlines = results.filter((each) => each.row.headline !== undefined && each !== worst);
  const shown = [...headlines.toSorted((a, b) => a.row.headline! - b.row.headline!), ...(worst ? [worst] : [])];
  const rows = shown.map((result) => {
    const [ours, peer] = valuesWithPooled(result, results, language);
    const label = `${result === worst ? words[language].worst : ''}${labelOf(result, language)}`;
    return [label, ours, withPeer(peer, result), verdictOf(result, language) + daggerOf(result)];
  });
  return tableLines([words[language].workload, 'Millrace', apacheKafka, words[language].verdict], rows).join('\n');
}
