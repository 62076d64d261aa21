// @ts-check
// A cluster that runs in the browser has no server: the page around this frame answers the requests for updates.

window.fetch = (address) =>
  new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    /** @param {MessageEvent<{ text: string, status: number }>} answer */
    port1.onmessage = ({ data }) => resolve(new Response(data.text, { status: data.status }));
    parent.postMessage({ known: String(address).split("known=")[1] ?? "" }, location.origin, [port2]);
  });
