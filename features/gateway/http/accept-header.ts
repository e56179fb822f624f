/**
 * Chooses the content type that an `Accept` header prefers (RFC 9110, section 12.5.1). Among equal weights, a type that
 * the header names wins over one that a wildcard matches, and then the earlier one. A caller that accepts none gets the
 * first, because all are JSON.
 */
export function acceptedType(header: string | null, types: readonly string[]): string {
  const weights = weightsOf(header ?? '');
  const ranked = types.map((type) => {
    const ranges = [type, type.replace(/\/.*/, '/*'), '*/*'];
    const breadth = ranges.findIndex((range) => weights.has(range));
    return { type, breadth, weight: weights.get(ranges[breadth] ?? '') ?? 0 };
  });
  const [best] = ranked.filter(({ weight }) => weight > 0).sort((a, b) => b.weight - a.weight || a.breadth - b.breadth);
  return best?.type ?? types[0]!;
}

/** The weight of each item in a header such as `Accept` or `Accept-Encoding`, by its name in lower case. */
export function weightsOf(header: string): Map<string, number> {
  const weights = new Map<string, number>();
  for (const each of header.toLowerCase().split(',')) {
    const [name = '', ...parameters] = each.split(';').map((part) => part.trim());
    const weight = parameters.find((part) => part.startsWith('q='));
    if (!weights.has(name)) weights.set(name, weight === undefined ? 1 : Number(weight.slice(2)));
  }
  return weights;
}
