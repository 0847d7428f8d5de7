// Keeps what was typed into the editor until it is applied or discarded, for as long as the tab is open.

const fields = ["document", "text", "comment", "base"];
const editor = () => document.getElementById("text")?.form;

// The form's key is the name of the document that was opened, or "" for a new one.
const key = form => `draft ${form.dataset.opened}`;

export function saveDraft(form) {
  if (form && form === editor()) sessionStorage.setItem(key(form), JSON.stringify(fields.map(name => form.elements[name].value)));
}

export function dropDraft(opened) {
  sessionStorage.removeItem(`draft ${opened}`);
}

// restoreDraft also restores the version that the text was made from, so a change in between is noticed.
// A text that comes back refused may have been merged, and is newer than the draft.
export function restoreDraft() {
  const form = editor();
  if (form?.hasAttribute("data-returned")) return;
  const draft = form && JSON.parse(sessionStorage.getItem(key(form)));
  if (!draft || draft[1] === form.elements.text.value) return;
  fields.forEach((name, i) => (form.elements[name].value = draft[i]));
  const note = document.getElementById("restored");
  note.hidden = false;
  note.querySelector("button").onclick = () => {
    dropDraft(form.dataset.opened);
    fields.forEach(name => (form.elements[name].value = form.elements[name].dataset.first ?? form.elements[name].defaultValue));
    note.hidden = true;
  };
}
