/** The README's table: the headline rows of the results page, and Millrace's worst row from any of its tables. */
import { labelOf, quotientOf, tableLines, valuesOf, verdictOf, words } from './cells.ts';
import { type Reports, type Result, reportsOf, resultsOf } from './results.ts';
import { apacheKafka, type Language, resultTables } from './rows.ts';

const isLoss = ({ judged }: Result): boolean => judged?.verdict === 'worse';

/**
 * The largest decided loss, or else the row with the least favourable quotient. One stall of the host can set a pooled
 * percentile, so those only count if they are decided.
 */
function worstOf<T extends Result>(results: readonly T[]): T | undefined {
  const losses = results.filter(isLoss);
  const candidates = losses.length > 0 ? losses : results.filter(({ row, judged }) => judged !== null && !row.isPooled);
  return candidates.toSorted((a, b) => quotientOf(a.judged!) - quotientOf(b.judged!))[0];
}

export function renderHeadlines(reports: Reports, language: Language): string {
  const results = resultTables.flatMap(({ rows, peer }) =>
    resultsOf(rows, reportsOf(rows, reports)).map((result) => ({ ...result, peer })),
  );
  const worst = worstOf(results);
  const shown = [...results.filter((each) => each.row.isHeadline && each !== worst), ...(worst ? [worst] : [])];
  const rows = shown.map((result) => {
    const [ours, peer] = valuesOf(result, language);
    return [
      `${result === worst ? words[language].worst : ''}${labelOf(result, language)}`,
      ours,
      result.peer === apacheKafka ? peer : `${peer} (${result.peer})`,
      verdictOf(result, language),
    ];
  });
  return tableLines([words[language].workload, 'Millrace', apacheKafka, words[language].verdict], rows).join('\n');
}
