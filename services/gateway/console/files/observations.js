// The merged values of observations, and those that lost a conflict.

import { get } from "./api.js";
import { actions, command } from "./command.js";
import { el } from "./dom.js";
import * as parts from "./parts.js";

const { badge, mono, quiet, section, table } = parts;

const POLL_MS = 2000;
const VALUE_LENGTH = 120;

function author(row) {
  if (row.author === "") return quiet("shared");
  return /^[0-9a-f]{64}$/.test(row.author) ? parts.key(row.author) : row.author;
}

function value(row) {
  const href = parts.address("file", { name: row.id, kind: row.kind });
  const [up, down] = [row.increases, row.decreases].map((sum) => JSON.stringify(sum));
  return [
    mono(parts.shorten(JSON.stringify(row.value), VALUE_LENGTH)),
    down !== undefined && quiet(` (${up} − ${down})`),
    row.file !== undefined && [" ", el("a", { href }, "Open the file")],
  ];
}

function standing({ provisional, anchor }) {
  if (provisional === undefined) return badge(anchor > 0 ? "anchored" : "new");
  return provisional ? badge("provisional", "warn") : badge("final", "good");
}

function valueTable(rows) {
  return table(rows, ({ id, kind }) => `${id} ${kind}`, {
    Id: (row) => mono(row.id),
    Kind: (row) => row.kind,
    Value: value,
    Author: author,
    Reported: (row) => parts.when(row.updated_ms ?? row.time_ms),
    State: standing,
  });
}

function conflictTable(conflicts) {
  const rows = conflicts.flatMap(({ id, kind, sides }) =>
    sides.map((side, i) => ({ id, kind, i, ...side })),
  );
  return table(rows, ({ id, kind, i }) => `${id} ${kind} ${i}`, {
    Id: (row) => mono(row.id),
    Kind: (row) => row.kind,
    Value: value,
    Author: author,
    Reported: (row) => parts.when(row.time_ms),
    Result: (row) => (row.won ? badge("won", "good") : badge("lost", "bad")),
  });
}

function pages({ prefix, after }, { next, nodes }) {
  const to = (text, place) => [
    " · ",
    el("a", { href: parts.address("observations", { prefix, after: place }) }, text),
  ];
  return el(
    "p",
    {},
    quiet(nodes > 1 ? `${nodes} nodes agree` : "This is one node's word"),
    after !== undefined && to("First page"),
    next !== undefined && to("Next page", next),
  );
}

export const observations = {
  tab: "observations",
  title: () => "Observations",
  intro:
    "Progress, counters and evidence that workers report. They need no quorum, so nodes may " +
    "differ for a moment, or for as long as they are cut off from each other.",
  isSearchable: true,

  async load({ params, signal }) {
    const { prefix, after } = params;
    const limit = parts.PAGE_ROWS;
    const [page, lost] = await Promise.all([
      get("observations", { prefix, after, limit }, signal),
      get("observations/conflicts", { prefix, limit }, signal),
    ]);
    const report = { kind: "Progress", id: parts.example(params, "jobs/7") };
    return {
      content: [
        pages(params, page),
        page.values.length > 0
          ? valueTable(page.values)
          : parts.nothingFound(params, "Nothing has been observed"),
        section(
          "Conflicts",
          lost.conflicts.length > 0 ? conflictTable(lost.conflicts) : quiet("There are none."),
          lost.next !== undefined && parts.note("There are more: search for a longer prefix."),
        ),
        section(
          "Commands",
          actions(
            ["Report a value", command("observe put", ["40"], report)],
            ["Follow the values", command("observe watch", [], { prefix })],
          ),
        ),
      ],
      pollMs: POLL_MS,
    };
  },
};
