// The simulator, away from the page's thread. A request and its answer are each one text of JSON.

import start, { answer } from "./wavetank.js";
import { ZSTDDecoder } from "./zstddec.mjs";

/** Static hosts seldom compress WebAssembly, so the file is compressed already. Some unpack it for the browser. */
async function load() {
  const decoder = new ZSTDDecoder();
  const [response] = await Promise.all([fetch("wavetank.wasm.zst"), decoder.init()]);
  if (!response.ok) throw new Error(`wavetank.wasm.zst cannot be loaded: status ${response.status}`);
  const file = new Uint8Array(await response.arrayBuffer());
  const isUnpacked = file[0] === 0;
  await start({ module_or_path: isUnpacked ? file : decoder.decode(file) });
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
