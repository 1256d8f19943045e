// The names of keys. A page does not wait for them: they need a quorum, and observations do not.

import { get } from "./api.js";
import { el, show } from "./dom.js";

const KEEP_MS = 30000;

const known = new Map(); // a key in hex: { name, askedMs }
// One request at a time, so that the page's own requests always find a free connection.
let queue = Promise.resolve();

const placesOf = (hex) => document.querySelectorAll(`[data-name-of="${CSS.escape(hex)}"]`);
const label = (name) => name !== undefined && [el("bdi", {}, name), " "];

async function learn(hex, entry) {
  await new Promise((resolve) => setTimeout(resolve)); // the view is shown first
  if (placesOf(hex).length === 0) {
    entry.askedMs = -Infinity;
    return;
  }
  entry.name = (await get("key", { key: hex }).catch(() => entry)).name;
  entry.askedMs = performance.now();
  for (const place of placesOf(hex)) show(place, label(entry.name));
}

// An element that has the key's name, or gets it soon.
export function nameOf(hex) {
  if (!known.has(hex)) known.set(hex, { askedMs: -Infinity });
  const entry = known.get(hex);
  if (performance.now() > entry.askedMs + KEEP_MS) {
    entry.askedMs = Infinity;
    queue = queue.then(() => learn(hex, entry));
  }
  return el("span", { "data-name-of": hex }, label(entry.name));
}
