// @ts-check
// Copy buttons, and contents that follow the reader. The pages of a site are complete without this script.
"use strict";

/**
 * @param {Element} place
 * @param {Element} code
 * @param {string} text
 */
function addCopyButton(place, code, text) {
  const button = document.createElement("button");
  button.type = "button";
  button.className = "copy";
  button.textContent = "Copy";
  button.setAttribute("aria-live", "polite");
  button.addEventListener("click", async () => {
    try {
      await navigator.clipboard.writeText(text);
      button.textContent = "Copied";
    } catch {
      // Pages served over plain HTTP have no clipboard; the reader can copy the selection.
      getSelection()?.selectAllChildren(code);
      button.textContent = "Selected";
    }
    setTimeout(() => (button.textContent = "Copy"), 1500);
  });
  place.prepend(button);
}

function addCopyButtons() {
  for (const code of document.querySelectorAll(".step > .command > code, .code code[class]")) {
    const place = code.closest(".step, .code");
    if (place) addCopyButton(place, code, code.textContent ?? "");
  }
}

/** Marks the section at the top of the window in the contents beside the text. */
function followReader() {
  const links = [...document.querySelectorAll("nav.contents a")];
  const headings = links.map((link) => document.getElementById(link.getAttribute("href")?.slice(1) ?? ""));
  const mark = () => {
    const passed = headings.filter((heading) => heading && heading.getBoundingClientRect().top < innerHeight / 3);
    links.forEach((link, place) => link.classList.toggle("here", place === passed.length - 1));
  };
  addEventListener("scroll", mark, { passive: true });
  mark();
}

/** On a phone the contents stay at the top, which needs them to close after a choice. */
function keepContentsAtHand() {
  const contents = document.querySelector("details.contents");
  contents?.classList.add("sticky");
  contents?.querySelector("ol")?.addEventListener("click", () => contents.removeAttribute("open"));
}

addCopyButtons();
followReader();
keepContentsAtHand();
