/** A number as Java writes a double: `5.0`, `1.0E7`, `1.5E-5`. */
export function doubleText(value: number): string {
  if (!Number.isFinite(value)) return String(value);
  if (value === 0) return Object.is(value, -0) ? '-0.0' : '0.0';
  return formatLikeJava(value, value.toExponential());
}

/** The same for a float, which has fewer digits. */
export function floatText(value: number): string {
  if (!Number.isFinite(value) || value === 0) return doubleText(value);
  let digits = 0;
  while (digits < 8 && Math.fround(Number(value.toExponential(digits))) !== value) digits++;
  return formatLikeJava(value, value.toExponential(digits));
}

function formatLikeJava(value: number, exponential: string): string {
  const size = Math.abs(value);
  if (size >= 1e-3 && size < 1e7) return withPoint(String(Number(exponential)));
  const [digits = '', exponent = ''] = exponential.split('e');
  return `${withPoint(digits)}E${Number(exponent)}`;
}

function withPoint(digits: string): string {
  return digits.includes('.') ? digits : `${digits}.0`;
}
