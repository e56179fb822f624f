const month = new Intl.DateTimeFormat('en', { month: 'short' });
const day = new Intl.DateTimeFormat('en', { weekday: 'short' });

/** Formats a local time. Supports the numeric patterns of Java's SimpleDateFormat, plus `MMM` and `EEE`. */
export function dateText(ms: number, format: string): string {
  const date = new Date(ms);
  const parts: Readonly<Record<string, number>> = {
    y: date.getFullYear(),
    M: date.getMonth() + 1,
    d: date.getDate(),
    H: date.getHours(),
    h: date.getHours() % 12 || 12,
    m: date.getMinutes(),
    s: date.getSeconds(),
    S: date.getMilliseconds(),
  };
  return format.replace(
    /'((?:[^']|'')*)'|([A-Za-z])\2*/g,
    (run: string, quoted: string | undefined, letter: string) => {
      if (quoted !== undefined) return quoted === '' ? "'" : quoted.replaceAll("''", "'");
      if (letter === 'M' && run.length > 2) return month.format(date);
      if (letter === 'E') return day.format(date);
      if (letter === 'a') return date.getHours() < 12 ? 'AM' : 'PM';
      if (run === 'yy') return String(date.getFullYear() % 100).padStart(2, '0');
      return parts[letter] === undefined ? run : String(parts[letter]).padStart(run.length, '0');
    },
  );
}
