// The commands that the console shows. Whatever a name holds, it stays one word for the shell and
// does not become an option.

import { caller } from "./api.js";
import { el } from "./dom.js";

// Backslashes stand outside the quotes as well, because fish gives them a meaning inside.
export function quote(word) {
  const text = String(word);
  if (/^[\w@:,./+-][\w@:,./+=-]*$/.test(text)) return text;
  return `'${text.replace(/['\\]/g, "'\\$&'")}'`;
}

function option([name, value]) {
  if (value === true) return `--${name}`;
  return `--${name}${String(value).startsWith("-") ? "=" : " "}${quote(value)}`;
}

// Options that are undefined or empty are left out.
export function command(words, args = [], options = {}) {
  const isOfNamespace = caller.namespace !== "kernel" && !words.startsWith("governance");
  const all = { ...options, namespace: isOfNamespace ? caller.namespace : undefined };
  const flags = Object.entries(all)
    .filter(([, value]) => value !== undefined && value !== "")
    .map(option);
  const quoted = args.map(quote);
  const hasDash = args.some((arg) => String(arg).startsWith("-"));
  return ["apm2", words, ...(hasDash ? [...flags, "--", ...quoted] : [...quoted, ...flags])].join(
    " ",
  );
}

// A line is broken between words if it can be, and not at the dashes of an option.
function wordsOf(text) {
  return text.split(" ").map((word, i) => [i > 0 && " ", el("span", {}, word)]);
}

// Each action is [what it does, command], or false.
export function actions(...list) {
  return el(
    "dl",
    { class: "actions" },
    list
      .filter(Boolean)
      .map(([what, text]) =>
        el(
          "div",
          { "data-key": what },
          el("dt", {}, what),
          el(
            "dd",
            {},
            el("code", { class: "command" }, wordsOf(text)),
            el("button", { type: "button", class: "copy", "aria-label": `Copy: ${what}` }, "Copy"),
          ),
        ),
      ),
  );
}

// A page that came over plain HTTP may have no clipboard; the command is then only selected.
export async function copy(button) {
  const code = button.previousElementSibling;
  getSelection().selectAllChildren(code);
  try {
    await navigator.clipboard.writeText(code.textContent);
    button.textContent = "Copied";
  } catch {
    button.textContent = "Selected";
  }
  setTimeout(() => (button.textContent = "Copy"), 1500);
}
