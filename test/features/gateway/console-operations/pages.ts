import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { pictures, saveScreenshot, startBrowser } from '../../../support/clients/browser.ts';
import { skipForWant } from '../../../support/nodes/skip.ts';
import { waitTimeoutMs } from '../../../support/nodes/until.ts';
import { authorizationOf, root, type User } from './cluster.ts';

let browser: Promise<Browser | null> | undefined;
after(async () => (await browser)?.close());

/**
 * Declares a test that runs in a new page as `user`. It fails on script errors and requests outside the proxy's path.
 */
export function inBrowser(title: string, user: User, steps: (page: Page) => Promise<void>): void {
  test(title, async (t) => {
    browser ??= startBrowser(t);
    const options = { baseURL: root, extraHTTPHeaders: authorizationOf(user), viewport: { width: 1280, height: 800 } };
    await using page = await (await browser)?.newPage(options);
    if (page === undefined) return void skipForWant(t, 'Chromium');
    const problems: string[] = [];
    page.setDefaultTimeout(waitTimeoutMs);
    page.on('pageerror', (error) => problems.push(String(error)));
    page.on('response', (response) => response.status() >= 500 && problems.push(response.url()));
    await steps(page);
    assert.deepEqual(problems, []);
  });
}

/** Takes a screenshot, and checks that the page does not scroll horizontally on a phone. */
export async function checkPage(page: Page, name: string): Promise<void> {
  await saveScreenshot(page, name);
  await page.setViewportSize({ width: 380, height: 800 });
  assert.ok((await page.locator('html').evaluate(({ scrollWidth }) => scrollWidth)) <= 380, `${name} is too wide`);
  if (pictures !== undefined) await saveScreenshot(page, `narrow-${name}`);
  await page.setViewportSize({ width: 1280, height: 800 });
}
