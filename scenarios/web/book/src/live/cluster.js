// The page's end of the worker: requests wait in line, and are answered in their order.

/** @import { Requests } from "./messages.js" */

export class Cluster {
  #worker = new Worker(new URL("worker.js", import.meta.url), { type: "module" });
  /** @type {{ resolve: (answer: never) => void, reject: (problem: Error) => void }[]} */
  #waiting = [];
  /** After a crash the worker's memory is of no use. */
  isBroken = false;

  constructor() {
    /** @param {MessageEvent<string>} message */
    this.#worker.onmessage = ({ data }) => {
      const answer = JSON.parse(data);
      if (answer.isFatal) return this.end(answer.error);
      const next = this.#waiting.shift();
      if (answer.error) next?.reject(new Error(answer.error));
      else next?.resolve(/** @type {never} */ (answer));
    };
    this.#worker.onerror = () => this.end("The simulator cannot be loaded.");
  }

  get isBusy() {
    return this.#waiting.length > 0;
  }

  /**
   * @template {keyof Requests} Name
   * @param {Name} name
   * @param {Requests[Name][0]} content
   * @returns {Promise<Requests[Name][1]>}
   */
  ask(name, content) {
    return new Promise((resolve, reject) => {
      if (this.isBroken) return reject(new Error("The simulator has stopped."));
      this.#waiting.push({ resolve, reject });
      this.#worker.postMessage(JSON.stringify({ [name]: content }));
    });
  }

  /** @param {string} reason */
  end(reason) {
    this.isBroken = true;
    this.#worker.terminate();
    this.#waiting.splice(0).forEach(({ reject }) => reject(new Error(reason)));
  }
}
