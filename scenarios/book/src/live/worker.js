// The simulator, away from the page's thread. A request and its answer are each one text of JSON.

import start, { answer } from "./wavetank.js";

/** Static hosts seldom compress WebAssembly, so the file is compressed already. Some unpack it for the browser. */
async function load() {
  const response = await fetch("wavetank.wasm.gz");
  if (!response.ok) throw new Error(`wavetank.wasm.gz cannot be loaded: status ${response.status}`);
  const file = await response.blob();
  const [first] = new Uint8Array(await file.slice(0, 1).arrayBuffer());
  const code = first === 0x1f ? file.stream().pipeThrough(new DecompressionStream("gzip")) : file.stream();
  await start({ module_or_path: new Response(code, { headers: { "Content-Type": "application/wasm" } }) });
}

const loaded = load();

/** @param {MessageEvent<string>} message */
self.onmessage = async ({ data }) => {
  try {
    await loaded;
    postMessage(answer(data));
  } catch (problem) {
    postMessage(JSON.stringify({ error: `The simulator has stopped: ${problem}`, isFatal: true }));
  }
};
