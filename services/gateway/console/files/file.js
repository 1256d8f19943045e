// The file that is attached to an observation. It is shown as text or saved, but never interpreted.

import { get } from "./api.js";
import { actions, command } from "./command.js";
import { el } from "./dom.js";
import * as parts from "./parts.js";

const POLL_MS = 5000;
const SHOWN_LENGTH = 200000;

// undefined: the bytes are no text.
function textOf(bytes) {
  try {
    return bytes.includes(0) ? undefined : new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

function preview(text) {
  if (text === undefined) return parts.note("This is not text in UTF-8. Download it to open it.");
  return [
    text.length > SHOWN_LENGTH && parts.note("This is its beginning. Download it for the rest."),
    el("pre", {}, parts.shorten(text.replaceAll("\r\n", "\n"), SHOWN_LENGTH)),
  ];
}

// The author chooses the name, so only harmless characters are kept.
function nameToSave({ id, kind, value }) {
  const name = typeof value?.name === "string" ? value.name : `${id}-${kind}`;
  return name.replace(/[^\p{L}\p{N}._-]|^[.-]/gu, "_").slice(-100) || "file";
}

// With this type, a browser saves the file even if its link is opened in a new tab.
async function fetchFile(query, state, signal) {
  const { sha256, size, base64 } = await get("observation/file", query, signal);
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  const release = () => URL.revokeObjectURL(state.url);
  if (state.url === undefined) signal.addEventListener("abort", release);
  else release();
  const url = URL.createObjectURL(new Blob([bytes], { type: "application/octet-stream" }));
  Object.assign(state, { sha256, size, url, text: textOf(bytes) });
}

export const file = {
  tab: "observations",
  title: ({ name }) => name,

  async load({ params: { name: id, kind }, signal, state }) {
    const [row] = (await get("observation", { id, kind }, signal)).values;
    if (state.url === undefined || state.sha256 !== row.file?.sha256) {
      await fetchFile({ id, kind: row.kind }, state, signal);
    }
    const download = nameToSave(row);
    const save = command("observe get", [id], { kind: row.kind, output: download });
    return {
      content: [
        parts.facts(
          ["Kind", row.kind],
          ["Size", parts.count(state.size, "byte")],
          ["SHA-256", parts.digest(state.sha256)],
          ["Download", el("a", { href: state.url, download }, download)],
        ),
        parts.section("Content", preview(state.text)),
        parts.section("Commands", actions(["Save it", save])),
      ],
      pollMs: POLL_MS,
    };
  },
};
