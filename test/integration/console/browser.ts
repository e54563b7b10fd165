/** The browser of the tests: Debian's chromium, driven by playwright-core. */
import { execFileSync } from 'node:child_process';
import { type Browser, chromium } from 'playwright-core';

/** Where it is; undefined where it is not installed. */
export function findChromium(): string | undefined {
  for (const name of ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']) {
    try {
      return execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim();
    } catch {
      // The next name, then.
    }
  }
  return undefined;
}

export const NO_CHROMIUM = 'needs a browser: apt-get install chromium-headless-shell';

/** An emulated graphics card would take more processor time than the pages. */
const NO_GPU = ['--disable-gpu', '--disable-software-rasterizer'];

/** @param args more options of Chromium */
export function openBrowser(executablePath: string, args: readonly string[] = []): Promise<Browser> {
  return chromium.launch({ executablePath, args: [...NO_GPU, '--no-sandbox', '--disable-dev-shm-usage', ...args] });
}
