/** Pretty-prints compact JSON in Jackson's style, `"isr" : [ 1, 2 ]`, leaving numbers unchanged. */
export function prettyJson(json: string): string {
  let indent = '';
  let isInList = false;
  const outside: boolean[] = [];
  const tokens = json.match(/"(?:[^"\\]|\\.)*"|[{}[\],:]|[^{}[\],:"]+/g) ?? [];
  return tokens
    .map((token, at) => {
      const isEmpty = tokens[at + 1] === '}' || tokens[at + 1] === ']';
      switch (token) {
        case '{':
        case '[':
          outside.push(isInList);
          isInList = token === '[';
          if (!isInList) indent += '  ';
          if (isEmpty) return `${token} `;
          return isInList ? '[ ' : `{\n${indent}`;
        case '}':
        case ']': {
          const wasEmpty = tokens[at - 1] === '{' || tokens[at - 1] === '[';
          if (!isInList) indent = indent.slice(2);
          const text = isInList ? ' ]' : `\n${indent}}`;
          isInList = outside.pop() ?? false;
          return wasEmpty ? token : text;
        }
        case ',':
          return isInList ? ', ' : `,\n${indent}`;
        case ':':
          return ' : ';
        default:
          return token;
      }
    })
    .join('');
}
