// What the terminal shows. Lines are typed in a field below it, which phones and screen readers know how to handle.

import { FitAddon } from "./addon-fit.mjs";
import { Terminal } from "./xterm.mjs";

/** @import { Style } from "./messages.js" */

/** @type {Record<Style, string>} */
const COLORS = { command: "1", output: "0", note: "96", mark: "1;95", fault: "93", remark: "37", passed: "92", failed: "91" };

export class Screen {
  #terminal = new Terminal({
    disableStdin: true,
    cursorInactiveStyle: "none",
    fontFamily: getComputedStyle(document.body).getPropertyValue("--mono"),
    fontSize: innerWidth < 640 ? 11 : 13,
    minimumContrastRatio: 4.5,
    screenReaderMode: true,
    scrollback: 5000,
    theme: { background: "#1a222c", foreground: "#edf1f6", white: "#a3afbd" },
  });

  /** @param {HTMLElement} place */
  constructor(place) {
    const fit = new FitAddon();
    this.#terminal.loadAddon(fit);
    this.#terminal.open(place);
    // Keys keep their meaning for the page, so that Tab leaves the screen.
    this.#terminal.attachCustomKeyEventHandler(() => false);
    this.#terminal.textarea?.setAttribute("tabindex", "-1");
    new ResizeObserver(() => place.offsetHeight > 0 && fit.fit()).observe(place);
  }

  /** @param {[Style, string][]} lines */
  write(lines) {
    const colored = lines.map(([style, text]) => `\x1b[${COLORS[style]}m${text.replace(/[^\P{Cc}\t]/gu, ".")}\x1b[0m\r\n`);
    if (lines.length > 0) this.#terminal.write(colored.join(""));
    if (lines.some(([style]) => style === "command")) this.#terminal.scrollToBottom();
  }

  /**
   * @param {Style} style
   * @param {string} text
   */
  say(style, text) {
    this.write(text.split("\n").map((line) => [style, line]));
  }

  clear() {
    this.#terminal.write("\x1b[H\x1b[2J\x1b[3J");
  }

  /** @param {number} pages */
  scroll(pages) {
    this.#terminal.scrollPages(pages);
  }
}
