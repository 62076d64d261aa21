// @ts-check
// Replaces the Mermaid blocks of a page by their diagrams. A block with an error stays, with Mermaid's message.
"use strict";

/**
 * @typedef {object} Mermaid
 * @property {(settings: object) => void} initialize
 * @property {(id: string, source: string) => Promise<{ svg: string }>} render
 */

/** A wider diagram scrolls, so that its text stays readable. */
const SMALLEST_SCALE = 0.55;

/** @param {string} markup The SVG, in which Mermaid has made the author's text harmless. */
function diagramFigure(markup) {
  const figure = Object.assign(document.createElement("figure"), { className: "diagram", tabIndex: 0, innerHTML: markup });
  figure.setAttribute("aria-label", "Diagram");
  const svg = figure.querySelector("svg");
  svg?.style.setProperty("min-width", `${Math.round(svg.viewBox.baseVal.width * SMALLEST_SCALE)}px`);
  return figure;
}

/** @param {unknown} problem */
function diagramError(problem) {
  const textContent = `This diagram cannot be drawn: ${Object(problem).message ?? problem}`;
  return Object.assign(document.createElement("pre"), { className: "diagram-error", textContent });
}

/** @param {Mermaid} mermaid */
async function drawDiagrams(mermaid) {
  mermaid.initialize({ startOnLoad: false, securityLevel: "strict" });

  for (const [number, code] of document.querySelectorAll("code.language-mermaid, div.mermaid, pre.mermaid").entries()) {
    const block = code.closest(".code") ?? code;
    try {
      const { svg } = await mermaid.render(`mermaid-diagram-${number}`, code.textContent ?? "");
      block.replaceWith(diagramFigure(svg));
    } catch (problem) {
      block.after(diagramError(problem));
    }
  }
}

drawDiagrams(Reflect.get(window, "mermaid"));
