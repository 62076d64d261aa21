// A line through each chart at the present instant. A chart is a slider too: it can be clicked and dragged.

// Positions of instants on an axis that is linear between them, and back.
function between(points, value, from, to) {
  const next = points.findIndex((point) => point[from] >= value);
  if (next <= 0) {
    return points[next === 0 ? 0 : points.length - 1][to];
  }
  const [a, b] = [points[next - 1], points[next]];
  return a[to] + ((value - a[from]) / (b[from] - a[from] || 1)) * (b[to] - a[to]);
}

function startChart(figure) {
  startChains(figure, (packed) => inflated(bytesOf(packed)));
  const points = figure.dataset.axis.split(" ").filter(Boolean).map((point) => point.split(":").map(Number));
  if (points.length < 2) {
    return;
  }
  for (const drawing of figure.querySelectorAll(".drawing")) {
    const svg = drawing.querySelector("svg");
    const width = svg.viewBox.baseVal.width;
    const line = make("div", { class: "present" });
    drawing.append(line);
    const instantOf = (event) => {
      const box = svg.getBoundingClientRect();
      return between(points, ((event.clientX - box.left) / box.width) * width, 1, 0);
    };
    drawing.addEventListener("mousedown", (event) => event.button === 0 && jumpTo(instantOf(event)));
    drawing.addEventListener("mousemove", (event) => event.buttons === 1 && goTo(instantOf(event)));
    addView((at) => {
      line.style.left = `${(between(points, at, 0, 1) / width) * 100}%`;
    });
  }
}

function startCharts() {
  document.querySelectorAll("#charts figure").forEach(startChart);
}
