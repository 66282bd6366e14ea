// Drives the console in Chromium, and records what must never happen on any page.

import assert from 'node:assert/strict';
import { AxeBuilder } from '@axe-core/playwright';
import {
  type Browser,
  type BrowserContextOptions,
  chromium,
  type Locator,
  type Page,
} from 'playwright-core';
import { must } from '../../src/lib/kernel/assert.ts';
import { findProgram } from '../harness/programs.ts';

const CHROMIUM = findProgram('chromium');
const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];
/** Only guards against a hang. */
export const PATIENCE_MS = 60_000;

/** The `skip` option of the browser tests. */
export const skip = CHROMIUM.skip;

export function launchBrowser(): Promise<Browser> {
  const executablePath = must(CHROMIUM.path, String(CHROMIUM.skip));
  return chromium.launch({ executablePath, args: FLAGS });
}

export interface Tab {
  readonly page: Page;
  /** Script errors, violations of the Content-Security-Policy, and requests to other origins. */
  readonly violations: string[];
}

export async function openTab(
  browser: Browser,
  url: string,
  options: BrowserContextOptions = {},
): Promise<Tab> {
  const context = await browser.newContext({ viewport: { width: 1280, height: 900 }, ...options });
  context.setDefaultTimeout(PATIENCE_MS);
  const page = await context.newPage();
  const violations: string[] = [];
  page.on('pageerror', (error) => violations.push(error.message));
  page.on('console', (message) => {
    // Chromium logs every failed request, including the failures that the tests cause.
    const isError = message.type() === 'error' && !message.text().startsWith('Failed to load');
    if (isError) violations.push(message.text());
  });
  page.on('request', (request) => {
    if (new URL(request.url()).origin !== new URL(url).origin) violations.push(request.url());
  });
  await page.goto(url);
  return { page, violations };
}

export function card(page: Page, title: string | RegExp): Locator {
  return page.getByRole('region', { name: title, exact: true });
}

export async function click(scope: Page | Locator, name: string): Promise<void> {
  await scope.getByRole('button', { name, exact: true }).click();
}

export async function follow(scope: Page | Locator, name: string): Promise<void> {
  await scope.getByRole('link', { name, exact: true }).first().click();
}

export async function untilText(scope: Page | Locator, text: string | RegExp): Promise<void> {
  await scope.getByText(text).first().waitFor();
}

/** Confirms the open dialog, and waits until it has closed and the console reports `result`. */
export async function confirm(
  page: Page,
  { button, result }: { button: string; result: string | RegExp },
): Promise<void> {
  const dialog = page.getByRole('dialog');
  await click(dialog, button);
  await page.locator('dialog:not(:has([role=alert]))').waitFor({ state: 'detached' });
  assert.deepEqual(await dialog.getByRole('alert').allTextContents(), []);
  await untilText(page.locator('output'), result);
}

/** Runs axe in both themes, and checks that the page fits the width of a phone. */
export async function assertAccessible(page: Page): Promise<void> {
  for (const [colorScheme, width] of [
    ['dark', 390],
    ['light', 1280],
  ] as const) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme });
    await page.locator(`html.${colorScheme}`).waitFor();
    const { violations } = await new AxeBuilder({ page }).setLegacyMode().analyze();
    const found = violations.map(
      ({ id, nodes }) => `${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`,
    );
    assert.deepEqual(found, [], `${page.url()} in the ${colorScheme} theme`);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
  }
}
