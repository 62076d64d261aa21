// The field in which commands are typed: its history, completion, and the keys of a terminal.

/**
 * @typedef {object} Listener
 * @property {(line: string) => void} enter
 * @property {(before: string) => Promise<{ word: string, words: string[] }>} complete
 * @property {(words: string[]) => void} offer
 * @property {() => void} interrupt
 * @property {() => void} endInput
 * @property {(pages: number) => void} scroll
 * @property {() => void} leave
 */

export class CommandField {
  /** @type {string[]} */
  #history = [];
  #place = 0;
  #field;
  #listener;

  /**
   * @param {HTMLTextAreaElement} field
   * @param {Listener} listener
   */
  constructor(field, listener) {
    this.#field = field;
    this.#listener = listener;
    field.addEventListener("keydown", (event) => {
      const action = event.isComposing ? undefined : this.#actionOf(event);
      if (action) event.preventDefault();
      action?.();
    });
    field.addEventListener("input", () => this.#fit());
  }

  /**
   * @param {KeyboardEvent} event
   * @returns {(() => void) | undefined}
   */
  #actionOf({ key, ctrlKey, shiftKey }) {
    const { value, selectionStart, selectionEnd } = this.#field;
    const [before, after] = [value.slice(0, selectionStart), value.slice(selectionEnd)];
    if (key === "Enter" && !shiftKey) return () => this.#enter();
    // In an empty field Tab goes on to the next control.
    if (key === "Tab" && !shiftKey && value) return () => this.#complete(before);
    if (key === "ArrowUp" && !before.includes("\n")) return () => this.#recall(-1);
    if (key === "ArrowDown" && !after.includes("\n")) return () => this.#recall(1);
    if (key === "PageUp" || key === "PageDown") return () => this.#listener.scroll(key === "PageUp" ? -1 : 1);
    if (key === "Escape") return this.#listener.leave;
    if (ctrlKey && key === "c" && selectionStart === selectionEnd) return value ? () => this.#set("") : this.#listener.interrupt;
    if (ctrlKey && key === "d" && !value) return this.#listener.endInput;
    return undefined;
  }

  #enter() {
    const line = this.#field.value;
    if (line.trim() && line !== this.#history.at(-1)) this.#history.push(line);
    this.#place = this.#history.length;
    this.#set("");
    this.#listener.enter(line);
  }

  /** @param {number} step */
  #recall(step) {
    this.#place = Math.max(0, Math.min(this.#history.length, this.#place + step));
    this.#set(this.#history[this.#place] ?? "");
  }

  /** @param {string} before */
  async #complete(before) {
    const { word, words } = await this.#listener.complete(before);
    if (words.length === 0 || this.#field.value.slice(0, this.#field.selectionStart) !== before) return;
    let common = words[0];
    while (!words.every((other) => other.startsWith(common))) common = common.slice(0, -1);
    const blank = words.length === 1 && !common.endsWith("/") ? " " : "";
    this.#field.setRangeText(common + blank, before.length - word.length, before.length, "end");
    if (common === word && words.length > 1) this.#listener.offer(words);
  }

  /** @param {string} text */
  #set(text) {
    this.#field.value = text;
    this.#fit();
  }

  #fit() {
    this.#field.rows = Math.min(8, this.#field.value.split("\n").length);
  }
}
