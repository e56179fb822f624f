import { HttpError } from '../../common/http-error.ts';
import { type Call, Reply } from '../http/route.ts';

/** Renders login errors as a page for browsers. It never redirects, so it cannot cause a loop. */
export function withFailurePage(
  home: string,
  failed: (error: HttpError) => void,
  handle: (call: Call) => Promise<Reply>,
): (call: Call) => Promise<Reply> {
  return async (call) => {
    try {
      return await handle(call);
    } catch (error) {
      if (!(error instanceof HttpError)) throw error;
      failed(error);
      if (!call.request.headers.get('accept')?.includes('text/html')) throw error;
      return new Reply(error.status, pageOf(error.message, home), {
        'Content-Type': 'text/html; charset=utf-8',
        'Content-Security-Policy': "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'",
        'Cache-Control': 'no-store',
      });
    }
  };
}

function pageOf(reason: string, home: string): string {
  const escaped = (text: string): string => text.replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);
  return `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>Login failed</title>
<body style="font-family: system-ui, sans-serif; max-width: 40em; margin: 3em auto; padding: 0 1em">
<h1>Login failed</h1>
<p role="alert">${escaped(reason)}</p>
<p><a href="${escaped(home)}">Try again</a></p>
`;
}
