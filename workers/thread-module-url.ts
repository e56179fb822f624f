/**
 * The URL of a thread's entry module. `source` is relative to `importer` (the caller's `import.meta.url`); in a bundle,
 * the result is the JavaScript file. Callers must be bundle entries, or belong to only one entry, so that their
 * location is stable (tools/bundle.ts).
 */
export function threadModuleUrl(source: string, importer: string): URL {
  return new URL(importer.endsWith('.ts') ? source : source.replace(/\.ts$/, '.js'), importer);
}
