// A history that is read in slices, so that a long ledger shows its progress, and then kept up to
// date from its cursor.

import { lines } from "./api.js";
import { el } from "./dom.js";
import { count, note, stamp, when } from "./parts.js";

const KEPT_MAX = 200;
const SLICE_MS = 700;

export class History {
  items = []; // oldest first
  dropped = 0;
  position = { cursor: "oldest" };

  // `merge(last, line)` returns true if it has counted the line as a part of the last item.
  constructor(path, query, merge = () => false) {
    Object.assign(this, { path, query, merge });
  }

  get isComplete() {
    return this.position.complete === true;
  }

  // Where the view's watch begins. undefined: it is to be loaded again at once.
  get watch() {
    if (!this.isComplete) return undefined;
    return [this.path, { ...this.query, from: this.position.cursor, follow: true }];
  }

  async advance(signal) {
    const query = { ...this.query, from: this.position.cursor, follow: false, for_ms: SLICE_MS };
    try {
      for await (const line of lines(this.path, query, signal)) this.take(line);
    } catch (failure) {
      if (failure.code === "PRUNED" || failure.code === "HISTORY_CUT") {
        Object.assign(this, { items: [], dropped: 0, position: { cursor: "oldest" } });
      }
      throw failure;
    }
  }

  take(line) {
    if (line.notice !== undefined) {
      this.position = line;
      this.isPruned ||= line.pruned_before !== undefined;
      return;
    }
    this.position = { ...this.position, cursor: line.cursor };
    if (this.items.length > 0 && this.merge(this.items.at(-1), line)) return;
    if (this.items.push(line) > KEPT_MAX) {
      this.items.shift();
      this.dropped += 1;
    }
  }

  // `describe(item)` returns { tone, title, detail }.
  timeline(describe) {
    const entries = [...this.items].reverse().map((item) => {
      const { tone, title, detail } = describe(item);
      return el(
        "li",
        { class: tone, "data-key": item.cursor },
        el("div", { class: "what" }, title),
        el("div", { class: "when" }, when(item.time_ms), ` · ${stamp(item.time_ms)} · `, detail),
      );
    });
    const { next_seq: value = 0, records: max = 1 } = this.position;
    return [
      !this.isComplete && note("Searching the ledger ", el("progress", { value, max })),
      entries.length > 0 && el("ol", { class: "timeline", "data-key": "timeline" }, entries),
      entries.length === 0 && this.isComplete && note("The ledger has no record of it."),
      this.dropped > 0 &&
        note(`Not shown: ${count(this.dropped, "older entry", "older entries")}.`),
      this.isPruned && note("Older records were pruned from the ledger."),
    ];
  }
}
