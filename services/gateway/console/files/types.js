// The registered types, and one type with its states, steps and versions.

import { get } from "./api.js";
import { actions, command } from "./command.js";
import { el } from "./dom.js";
import * as parts from "./parts.js";

const { badge, facts, key, link, mono, quiet, section, table, when } = parts;

const WATCH = ["watch/records", { types: ["SchemaRegistered", "SchemaDefined"] }];

// [from, targets] for each state in which the step can be taken. "none" stands for no object.
function movesOf({ moves, from = "none", to }) {
  if (moves !== undefined)
    return Object.entries(moves).map(([state, ends]) => [state, [ends].flat()]);
  return [from].flat().map((state) => [state, [to ?? state].flat()]);
}

// The commands for the steps that are possible now. `object` is null if it does not exist.
export function stepActions(definition, name, object) {
  const isPossible = (step) => movesOf(step).some(([from]) => from === (object?.state ?? "none"));
  return Object.entries(definition.steps)
    .filter(([, step]) => isPossible(step))
    .map(([event, step]) => [
      step.approval ? "Vote on it" : `Take the step ${event}`,
      step.approval
        ? command("approval show", [name])
        : command("object step", [name, event, ...(step.payload ? ["JSON"] : [])]),
    ]);
}

export const types = {
  tab: "types",
  title: () => "Types",
  intro:
    "A type governs the objects below a prefix: which states they have, which steps lead from " +
    "one to the next, and who may take them.",
  isSearchable: true,

  async load({ params, signal }) {
    const all = (await get("types", { prefix: params.prefix }, signal)).types;
    const newest = all.filter((type) => type.newest).sort((a, b) => (a.prefix < b.prefix ? -1 : 1));
    const rows = table(newest, (type) => type.prefix, {
      Prefix: (type) => link("type", type.prefix),
      Type: (type) => [type.name, type.retired && [" ", badge("retired", "warn")]],
      Version: (type) => type.version,
      Registered: (type) => when(type.registered_ms),
      By: (type) => key(type.registered_by),
    });
    const prefix = parts.example({}, "work/");
    return {
      content: [
        parts.paged(
          { view: "types", params, page: { types: newest, count: newest.length }, noun: ["type"] },
          newest.length > 0
            ? rows
            : parts.nothingFound(params, "No type is registered", "All objects are plain values."),
        ),
        section(
          "Commands",
          actions(
            [
              "Register a type that comes with APM2",
              command("schema register", ["work"], { prefix }),
            ],
            ["List the types", command("schema list")],
          ),
        ),
      ],
      watch: WATCH,
    };
  },
};

// ---- one type ----

function stateBadge(state) {
  return state === "none" ? badge("no object") : badge(state, "lead");
}

function lapseOf({ lapse }) {
  if (lapse === undefined) return quiet("never");
  const causes = [lapse.after && `after ${lapse.after}`, lapse.lease && "with its lease"];
  return [causes.filter(Boolean).join(" or "), " → ", stateBadge(lapse.to)];
}

function statesOf({ states = {} }) {
  return table(Object.entries(states), ([name]) => name, {
    State: ([name, state]) => [stateBadge(name), " ", quiet(state.description)],
    "Lapses by itself": ([, state]) => lapseOf(state),
  });
}

function quorumOf({ need, keys, groups }) {
  if (groups === undefined) return `${need} of ${keys.length} approvers`;
  return `${need} of ${Object.keys(groups).length} groups`;
}

function approversOf({ keys, groups }) {
  const listed = (all) => all.map((one) => [key(one), " "]);
  if (groups === undefined) return listed(keys);
  return Object.entries(groups).map(([name, all]) => el("div", {}, `${name}: `, listed(all)));
}

function whoMay({ approval, right, by }, approvers) {
  if (approval !== undefined) return quorumOf(approvers);
  return [
    right ? mono(right) : quiet("the default right"),
    by === "creator" && ", only the creator",
  ];
}

function stepsOf({ steps, approvers }) {
  const move = ([from, ends]) =>
    el(
      "div",
      { class: "move" },
      stateBadge(from),
      " → ",
      ends.map((end) => [stateBadge(end), " "]),
    );
  return table(Object.entries(steps), ([name]) => name, {
    Step: ([name, step]) => [mono(name), " ", quiet(step.description)],
    Moves: ([, step]) => movesOf(step).map(move),
    Needs: ([, step]) => whoMay(step, approvers),
    Fields: ([, step]) => Object.keys(step.payload?.properties ?? {}).join(", ") || quiet("none"),
  });
}

function versionsOf(versions) {
  return table([...versions].reverse(), (version) => version.version, {
    Version: (version) => [version.version, version.newest && [" ", badge("in force", "good")]],
    Registered: (version) => when(version.registered_ms),
    By: (version) => key(version.registered_by),
    Digest: (version) => parts.digest(version.digest),
  });
}

export const type = {
  tab: "types",
  title: ({ name }) => name,

  async load({ params: { name }, signal }) {
    const {
      prefix,
      definition,
      version,
      name: typeName,
    } = await get("type", { object: name }, signal);
    const versions = (await get("types", { prefix }, signal)).types;
    const itsObjects = el(
      "a",
      { class: "name", href: parts.address("objects", { prefix }) },
      prefix,
    );
    return {
      content: [
        facts(
          ["Type", el("b", {}, typeName)],
          ["Version", version],
          ["Its objects", itsObjects],
          definition.approvers && ["Approvers", approversOf(definition.approvers)],
        ),
        definition.description && parts.note(definition.description),
        Object.keys(definition.states ?? {}).length > 0 && section("States", statesOf(definition)),
        section("Steps", stepsOf(definition)),
        section("Versions", versionsOf(versions)),
        section(
          "Definition",
          el("details", {}, el("summary", {}, "As JSON"), parts.json(definition)),
        ),
        section(
          "Commands",
          actions(
            ...stepActions(definition, `${prefix}NAME`, null),
            ["Print the definition", command("schema show", [prefix])],
            ["Register a new version", command("schema register", ["FILE"], { prefix })],
          ),
        ),
      ],
      watch: WATCH,
    };
  },
};
