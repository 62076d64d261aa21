// @ts-check
// Selecting a bar or a burst of a chart shows its chain of causes. The texts are those of `wavetank why`.

/* exported startChains, focusChains */

/**
 * @typedef {object} Chain
 * @property {string} label
 * @property {number[]} area Left, top, width and height, in percent of the chart.
 * @property {string} text
 */

/**
 * @typedef {object} ChartChains
 * @property {Chain[]} chains
 * @property {number} omitted
 */

/**
 * The place of the chain that an arrow key leads to. Up and down lead to the nearest bar of the next row.
 * @param {Chain[]} chains Row by row, from left to right.
 * @param {number} place
 * @param {string} key
 */
function findNeighbour(chains, place, key) {
  const step = key === "ArrowLeft" || key === "ArrowUp" ? -1 : 1;
  if (key === "ArrowLeft" || key === "ArrowRight") {
    return chains[place + step] ? place + step : place;
  }

  const [left, top] = chains[place].area;
  let next = place;
  while (chains[next]?.area[1] === top) {
    next += step;
  }
  const row = chains.filter((chain) => chain.area[1] === chains[next]?.area[1]);
  row.sort((one, other) => Math.abs(one.area[0] - left) - Math.abs(other.area[0] - left));
  return row.length > 0 ? chains.indexOf(row[0]) : place;
}

/** @param {Chain} chain */
function makeSpot(chain) {
  const spot = document.createElement("button");
  spot.type = "button";
  spot.className = "spot";
  spot.title = chain.label;

  const [left, top, width, height] = chain.area.map((share) => `${share}%`);
  // Narrow bars lie on top, so that their neighbours do not hide them.
  const zIndex = Math.round(1000 - 10 * chain.area[2]);
  Object.assign(spot.style, { left, top, width, height, zIndex });
  return spot;
}

class ChainView {
  /**
   * @param {HTMLElement} figure
   * @param {ChartChains} content
   */
  constructor(figure, { chains, omitted }) {
    this.chains = chains;
    // The light and the dark drawing each have their own buttons.
    this.drawings = [...figure.querySelectorAll(".drawing")].map((drawing) => this.addSpots(drawing));

    const hint = document.createElement("p");
    hint.className = "hint";
    hint.textContent = "Select a bar or a burst of lost requests to see its causes. Keys: w, then the arrows.";
    if (omitted > 0) {
      hint.textContent += ` For the ${omitted.toLocaleString("en")} narrowest parts of this chart, use wavetank why.`;
    }
    this.answer = document.createElement("pre");
    this.answer.className = "answer scroll";
    this.answer.ariaLive = "polite";
    figure.append(hint, this.answer);
    this.select(undefined);
  }

  /** @param {Element} drawing */
  addSpots(drawing) {
    const spots = this.chains.map(makeSpot);
    for (const [place, spot] of spots.entries()) {
      spot.addEventListener("click", () => this.select(place));
      spot.addEventListener("keydown", (event) => this.handleKey(event, spots, place));
    }
    drawing.append(...spots);
    return spots;
  }

  /**
   * @param {KeyboardEvent} event
   * @param {HTMLElement[]} spots
   * @param {number} place
   */
  handleKey(event, spots, place) {
    if (event.key === "Escape") {
      this.select(undefined);
      spots[place].blur();
    } else if (event.key.startsWith("Arrow") && !event.altKey && !event.ctrlKey && !event.metaKey) {
      const next = findNeighbour(this.chains, place, event.key);
      spots[next].focus();
      this.select(next);
    } else {
      return;
    }
    event.preventDefault();
    event.stopPropagation();
  }

  /** @param {number | undefined} selected */
  select(selected) {
    for (const spots of this.drawings) {
      for (const [place, spot] of spots.entries()) {
        spot.ariaPressed = String(place === selected);
        // The whole chart is one stop of the Tab key.
        spot.tabIndex = place === (selected ?? 0) ? 0 : -1;
      }
    }
    this.answer.textContent = selected === undefined ? "" : this.chains[selected].text;
    if (selected !== undefined) {
      this.answer.scrollIntoView({ block: "nearest" });
    }
  }
}

/**
 * @param {HTMLElement} figure
 * @param {(packed: string) => Promise<BufferSource>} unpack
 */
async function startChains(figure, unpack) {
  if (figure.dataset.chains) {
    new ChainView(figure, JSON.parse(new TextDecoder().decode(await unpack(figure.dataset.chains))));
  }
}

function focusChains() {
  /** @type {NodeListOf<HTMLElement>} */
  const spots = document.querySelectorAll(".spot[tabindex='0']");
  const visible = [...spots].find((spot) => spot.offsetParent !== null);
  visible?.focus();
  visible?.click();
}
