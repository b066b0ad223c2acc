/** Drives Chromium for tests, with screenshots and accessibility checks. */

import { fileURLToPath } from "node:url";
import { type Browser, chromium, type Page } from "playwright-core";
import { z } from "zod";
import { CHROMIUM } from "./browser.ts";
import { HANG_MS } from "./condition.ts";

/** Where screenshots are kept. */
const SCREENSHOTS = new URL("../../../../dist/screenshots/", import.meta.url);

/** The screens that the page is made for. */
export const SCREENS = {
  phone: { width: 360, height: 740, colorScheme: "light" },
  laptop: { width: 1366, height: 768, colorScheme: "light" },
  wall: { width: 1920, height: 1080, colorScheme: "dark" },
} as const;

const auditSchema = z.object({
  passes: z.array(z.unknown()).min(10),
  violations: z.array(z.object({ id: z.string(), nodes: z.array(z.object({ html: z.string() })) })),
});

/** Finds the elements on a phone whose content is wider than they are, and hidden or scrolled. */
const CUT_OFF = `innerWidth > ${SCREENS.phone.width} ? [] : [...document.body.querySelectorAll("*")]
  .filter((one) => one instanceof HTMLElement && !one.matches(".unseen, input, select"))
  .filter((one) => one.scrollWidth > one.clientWidth + 1 && getComputedStyle(one).overflowX !== "visible")
  .map((one) => "cut off: " + one.outerHTML.slice(0, 100))`;

/** A browser with one tab. */
export class DrivenBrowser implements AsyncDisposable {
  readonly page: Page;
  /**
   * Uncaught errors, console errors (including Content Security Policy violations) and external
   * requests.
   */
  readonly complaints: string[] = [];
  readonly #browser: Browser;

  private constructor(browser: Browser, page: Page) {
    this.#browser = browser;
    this.page = page;
    page.setDefaultTimeout(HANG_MS);
    page.on("pageerror", (error) => this.complaints.push(error.message));
    page.on("console", (line) => {
      if (line.type() === "error") this.complaints.push(`${line.text()} ${line.location().url}`);
    });
    page.on("request", (request) => {
      if (new URL(request.url()).hostname !== "127.0.0.1") this.complaints.push(request.url());
    });
  }

  /** Starts with a wall screen. @throws {Error} If there is no Chromium on the PATH. */
  static async launch(): Promise<DrivenBrowser> {
    if (CHROMIUM === undefined) throw new Error("Expected a Chromium on the PATH, got none");
    const args = ["--disable-gpu", "--font-render-hinting=none", "--disable-lcd-text"];
    const browser = await chromium.launch({ executablePath: CHROMIUM, args });
    const driven = new DrivenBrowser(browser, await browser.newPage());
    await driven.use("wall");
    return driven;
  }

  /** Changes to another screen. */
  async use(screen: keyof typeof SCREENS): Promise<void> {
    const { colorScheme, ...size } = SCREENS[screen];
    await this.page.setViewportSize(size);
    await this.page.emulateMedia({ colorScheme });
  }

  /** Waits until the region called `region` has `text`. */
  async sees(region: string, text: string | RegExp): Promise<void> {
    await this.page.getByRole("region", { name: region }).filter({ hasText: text }).waitFor();
  }

  /** Saves the whole page as `dist/screenshots/NAME.png`. */
  async shoot(name: string): Promise<void> {
    const path = fileURLToPath(new URL(`${name}.png`, SCREENSHOTS));
    await this.page.screenshot({ path, fullPage: true });
  }

  /** Returns axe-core violations, horizontal overflow, and elements that are clipped on a phone. */
  async flaws(): Promise<string[]> {
    const axe = await Deno.readTextFile(new URL(import.meta.resolve("axe-core/axe.min.js")));
    const { violations } = auditSchema.parse(
      await this.page.evaluate(`${axe}; axe.run({ resultTypes: ["violations"] })`),
    );
    const isTooWide = await this.page.evaluate("document.documentElement.scrollWidth > innerWidth");
    return [
      ...violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`)),
      ...(isTooWide ? ["wider than its window"] : []),
      ...z.array(z.string()).parse(await this.page.evaluate(CUT_OFF)),
    ];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#browser.close();
  }
}
