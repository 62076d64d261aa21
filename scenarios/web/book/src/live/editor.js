// What `vi` and `kubectl edit` open.

/**
 * Lets the reader change a text; the result is `undefined` after Cancel.
 *
 * @param {import("./messages.js").Edit} edit
 * @returns {Promise<string | undefined>}
 */
export function edited({ name, text }) {
  const dialog = /** @type {HTMLDialogElement} */ (document.getElementById("live-editor"));
  const [title, field] = [dialog.querySelector("h2"), dialog.querySelector("textarea")];
  if (!title || !field) return Promise.resolve(undefined);
  [title.textContent, field.value, dialog.returnValue] = [name, text, ""];
  field.onkeydown = (event) => {
    if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    dialog.close("save");
  };
  dialog.showModal();
  field.setSelectionRange(0, 0);
  field.scrollTop = 0;
  return new Promise((resolve) => {
    dialog.onclose = () => resolve(dialog.returnValue === "save" ? field.value : undefined);
  });
}
