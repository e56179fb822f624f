import { join } from 'node:path';
import { type Browser, chromium, type Page } from 'playwright-core';
import { findProgram } from '../nodes/find-program.ts';
import { type Skippable, skipForWant } from '../nodes/skip.ts';

/** Starts a headless browser. If none is installed, skips the test and returns null. */
export async function startBrowser(t: Skippable): Promise<Browser | null> {
  const executablePath = findProgram('chromium') ?? findProgram('google-chrome');
  if (executablePath === null) {
    skipForWant(t, 'Chromium');
    return null;
  }
  // The browser's sandbox does not work for root. The tests open only their own pages.
  return chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-dev-shm-usage'] });
}

/** An optional directory for screenshots. */
export const pictures = process.env.MILLRACE_PICTURES;

export async function saveScreenshot(page: Page, name: string): Promise<void> {
  if (pictures !== undefined) await page.screenshot({ path: join(pictures, `${name}.png`), fullPage: true });
}

/** Clicks a button in the console's dialog, and returns the dialog's text. */
export async function answerDialog(page: Page, button: string): Promise<string> {
  const request = page.getByRole('dialog');
  const text = await request.innerText();
  await request.getByRole('button', { name: button }).click();
  await request.waitFor({ state: 'detached' });
  return text;
}
