import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { HttpError } from '../../common/http-error.ts';
import { readFiles, type ServedFile } from '../http/files.ts';
import { type Call, Reply, type Route } from '../http/route.ts';

/** Restricts scripts and requests to this origin, so that user-supplied text can never be executed. */
const policy =
  "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src data:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/** The folder of the built console, in a checkout and in an installed package. */
export function builtConsole(): string {
  let folder = import.meta.dirname;
  while (!existsSync(join(folder, 'package.json')) && folder !== dirname(folder)) folder = dirname(folder);
  return join(folder, 'dist/console');
}

/** The console's page at `/` for browsers, and its files. Clients of the registry get an empty object at `/`. */
export function pageRoutes(folder: string): Route[] {
  let files: ReadonlyMap<string, ServedFile> | undefined;
  const send = (name: string): Reply => {
    files ??= readFiles(folder);
    const file = files?.get(name);
    if (files === undefined) throw new HttpError(404, 'The console is not built: run `npm run build`.');
    if (file === undefined) throw new HttpError(404, 'HTTP 404 Not Found');
    const isPage = name === 'index.html';
    return new Reply(200, file.gzipped, {
      'Content-Type': file.contentType,
      'Content-Encoding': 'gzip',
      // Other files have content-hashed names.
      'Cache-Control': isPage ? 'no-cache' : 'public, max-age=31536000, immutable',
      'Content-Security-Policy': policy,
      'X-Content-Type-Options': 'nosniff',
      'Referrer-Policy': 'no-referrer',
      Vary: 'Accept',
    });
  };
  const isBrowser = (call: Call): boolean => call.request.headers.get('accept')?.includes('text/html') ?? false;
  return [
    {
      method: 'GET',
      path: '/',
      isPublic: true,
      summary: 'The console for a browser; an empty object for clients that check for a registry',
      handle: (call) => (isBrowser(call) ? send('index.html') : {}),
    },
    {
      method: 'GET',
      path: '/assets/:file',
      isPublic: true,
      summary: 'Files of the console',
      handle: (call) => send(`assets/${call.part('file')}`),
    },
  ];
}
