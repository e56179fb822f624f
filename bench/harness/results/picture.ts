/** The frame of a standalone SVG file. It has its own background, so it is readable on dark pages too. */
import { type Markup, markup } from './markup.ts';

export const colors = { ours: '#1f7a6d', peer: '#c0662b', text: '#1d1f21', faint: '#7b8186' } as const;

export function svgDocument(title: string, width: number, height: number, parts: readonly Markup[]): string {
  return markup`<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="system-ui, sans-serif" font-size="11" fill="${colors.text}">
<title>${title}</title>
<rect width="${width}" height="${height}" fill="#fbfbf9"/>
<text x="10" y="18" font-size="13" font-weight="600">${title}</text>
${parts}
</svg>
`.text;
}
