// What waits for a decision: requests under approval policies, and proposals to change the cluster.

import { caller, get } from "./api.js";
import { actions, command, quote } from "./command.js";
import { el } from "./dom.js";
import * as parts from "./parts.js";
import { ballot } from "./vote.js";

const { badge, facts, link, mono, person, quiet, section, table, when } = parts;

const TONES = { pending: "warn", approved: "good", ended: "quiet" };
const SUMMARY_LENGTH = 120;
// Revocations, names and consents change no object, so the pages are also loaded this often.
const STANDING_MS = 10000;
const SPANNING_MS = 2000;

// Read before the requests, so that a watch from there misses no change of them.
async function nextRevision(query, signal) {
  return (await get("objects", { ...query, limit: 1, names_only: true }, signal)).revision + 1;
}

// No watch covers several of the caller's prefixes, as a voter of several policies has them. A
// policy may also be newer than what the page knows of its caller.
async function startOfWatch(prefix = "", signal) {
  const { prefixes } = caller;
  const isCovered = prefixes.some((own) => prefix.startsWith(own));
  if (!isCovered && prefixes.filter((own) => own.startsWith(prefix)).length > 1) return undefined;
  return nextRevision({ prefix }, signal).catch((failure) => {
    if (failure.code !== "BAD_INPUT") throw failure;
  });
}

function toneOf({ stage, requester_gone: isGone }) {
  return isGone ? "quiet" : TONES[stage];
}

function votes({ yes, no, need }) {
  const dots = Array.from({ length: need }, (_, i) => el("i", { class: i < yes ? "yes" : false }));
  return [
    el("span", { class: "votes", "aria-hidden": "true" }, dots),
    ` ${yes} of ${need}`,
    no > 0 && [" ", badge(`${no} against`, "bad")],
  ];
}

function voteLink({ id }) {
  return el("a", { class: "button", href: parts.address("approval", { name: id }) }, "Review");
}

// `apm2 approval run` asks for a command.
function commandOf({ action }) {
  const isCommand =
    Array.isArray(action?.command) && action.command.every((a) => typeof a === "string");
  return isCommand ? action.command.map(quote).join(" ") : undefined;
}

function summaryOf(request) {
  const text = commandOf(request) ?? JSON.stringify(request.action ?? request);
  return mono(parts.shorten(text, SUMMARY_LENGTH).replace(/[\n\t]/g, " "));
}

function requesterOf(found) {
  const { requester: key, requester_name: name, requester_party: party } = found;
  return person({ key, name, name_member: found.requester_name_member, party });
}

// The requester's own words. A type of request may have any JSON there, or no reason at all.
function reasonOf({ request }, length = Infinity) {
  const { reason } = request ?? {};
  if (reason === undefined || reason === "") return quiet("none given");
  const text = typeof reason === "string" ? reason : JSON.stringify(reason);
  return el("bdi", {}, parts.shorten(text, length));
}

// What an approver has to know before anything else.
function askerFacts(found) {
  const member = found.requester_party?.member;
  return facts(
    ["Requester", [requesterOf(found), goneMark(found)]],
    member !== undefined && ["For the member", el("b", {}, member)],
    ["Reason", reasonOf(found)],
  );
}

function goneMark(found) {
  return found.requester_gone && [" ", badge("requester gone", "bad")];
}

function people(all) {
  const marks = ({ key, current_key: current = key, group, revoked }) => [
    group && [" ", badge(group, "quiet")],
    current !== key && [quiet(" now "), parts.key(current)],
    revoked && [" ", badge("revoked", "bad")],
  ];
  return all.map((one) => el("div", {}, person(one), marks(one)));
}

// Without groups, each key counts.
function countGroups(all) {
  return new Set(all.map(({ group, key }) => group ?? key)).size;
}

function differenceOf({ path, old, new: now }) {
  const shown = (value) => (value === undefined ? "nothing" : JSON.stringify(value));
  return el("div", {}, mono(`${path}: ${shown(old)} → ${shown(now)}`));
}

function changeCard({ policy, need }, { digest, proposer, consents, changes, breaks = [] }) {
  const consent = command("approval approve-policy", [policy], { digest, key: "approver.pem" });
  return section(
    `Pending change ${digest.slice(0, 12)} of the policy ${policy}`,
    facts(
      proposer && ["Proposed by", person(proposer)],
      ["Consents", [`${countGroups(consents)} of ${need}`, people(consents)]],
      ["Changes", changes?.map(differenceOf) ?? quiet("shown once somebody asks for it")],
      breaks.length > 0 && ["Breaks", breaks.map((text) => el("div", {}, text))],
    ),
    changes && actions(["Consent to it", consent]),
  );
}

function policiesOf({ policies }) {
  const summary = ({ policy, need, voters, groups, retired }) => [
    `${policy}: ${need} of ${countGroups(voters)}${groups ? " groups" : ""}` +
      (retired ? ", retired" : ""),
    people(voters),
  ];
  return [
    policies.map((policy) => policy.pending.map((change) => changeCard(policy, change))),
    policies.length > 0 && section("Policies", facts(...policies.map(summary))),
  ];
}

export const approvals = {
  tab: "approvals",
  title: () => "Approvals",
  intro:
    "A request waits until enough of its policy's approvers agree. Its requester can then use " +
    "it once.",
  isSearchable: true,
  spansPrefixes: true,

  async load({ params, signal }) {
    const { prefix, after, all, state } = params;
    const from = await startOfWatch(prefix, signal);
    const history = all === "history" || undefined;
    const query = { prefix, after, state, all: all && true, history, limit: parts.PAGE_ROWS };
    const [page, policies] = await Promise.all([
      get("approvals", query, signal),
      get("policies", {}, signal),
    ]);
    const rows = table(page.approvals, (approval) => approval.id, {
      Request: ({ id }) => link("approval", id, parts.shorten(id, id.lastIndexOf("/") + 9)),
      Requester: requesterOf,
      "Asks for": (row) => [
        row.request?.reason !== undefined && el("div", {}, reasonOf(row, SUMMARY_LENGTH)),
        summaryOf(row.request),
      ],
      State: (row) => [
        parts.stateFilter("approvals", prefix, row.state, toneOf(row)),
        goneMark(row),
      ],
      Approvals: (row) => [
        votes(row),
        row.waits_for_me && !row.requester_gone && [" ", voteLink(row)],
      ],
      Expires: (row) =>
        row.stage !== "ended" && row.lapses_ms > 0 ? when(row.lapses_ms) : quiet("–"),
    });
    const toggle = parts.address("approvals", { prefix, all: all ? undefined : "yes" });
    const older = parts.address("approvals", { prefix, all: "history" });
    const noun = all ? "request" : `${state ?? "open"} request`;
    const run = `${command("approval run", [], { policy: "POLICY" })} -- COMMAND`;
    return {
      content: [
        parts.paged(
          { view: "approvals", params, page, noun: [noun] },
          page.approvals.length > 0 ? rows : parts.nothingFound(params, "Nothing waits"),
        ),
        parts.note(
          el("a", { href: toggle }, all ? "Show only open requests" : "Show ended requests too"),
          all === "yes" && [" · ", el("a", { href: older }, "Search the ledger for older ones")],
        ),
        page.history_pruned && parts.note("Older records were pruned from the ledger."),
        policiesOf(policies),
        section(
          "Commands",
          actions(
            ["Run a command once it is approved", run],
            ["List the policies", command("approval policy")],
          ),
        ),
      ],
      watch: from && ["watch/objects", { prefix, from, for_ms: STANDING_MS }],
      pollMs: SPANNING_MS,
    };
  },
};

// ---- one request ----

function approversOf({ approvers }) {
  const vote = { yes: badge("approved", "good"), no: badge("denied", "bad") };
  return table(approvers, (approver) => approver.key, {
    Approver: (approver) => people([approver]),
    Vote: (approver) =>
      vote[approver.vote]?.cloneNode(true) ?? quiet(approver.retracted ? "taken back" : "none"),
    Reason: (approver) => el("bdi", {}, approver.reason),
  });
}

// The digest binds a vote to the request that this page shows.
function requestActions({ id, stage, digest }) {
  const vote = { digest, key: "approver.pem" };
  return actions(
    stage === "pending" && ["Approve it", command("approval approve", [id], vote)],
    stage === "pending" && ["Deny it", command("approval deny", [id], vote)],
    stage !== "ended" && ["Take your yes back", command("approval retract", [id], vote)],
    stage === "approved" && ["Cancel it", command("approval cancel", [id], vote)],
    stage !== "ended" && ["Withdraw it, as its requester", command("approval withdraw", [id])],
    ["Print it", command("approval show", [id])],
  );
}

function standingFacts(found) {
  const name = found.id;
  return facts(
    ["State", badge(found.state, toneOf(found))],
    ["Approvals", votes(found)],
    [
      "Policy",
      link(
        "type",
        name.startsWith(`${found.policy}/`) ? `${found.policy}/` : name,
        found.policy,
      ),
    ],
    found.cancelled_by && [
      "Cancelled by",
      [person(found.cancelled_by), " ", el("bdi", {}, found.cancelled_by.reason)],
    ],
    found.stage !== "ended" && found.lapses_ms > 0 && ["Expires", when(found.lapses_ms)],
    found.ended_ms && ["Ended", when(found.ended_ms)],
    ["History", link("object", name, "all its changes")],
  );
}

// The whole request, for the dialog that confirms a vote.
function recapOf(found) {
  const asked = commandOf(found.request);
  const whole = parts.json(found.request);
  return [
    askerFacts(found),
    el("p", {}, "Under the policy ", mono(found.policy), ", it asks for:"),
    asked === undefined
      ? whole
      : [el("pre", {}, asked), el("details", {}, el("summary", {}, "The whole request"), whole)],
  ];
}

export const approval = {
  tab: "approvals",
  title: ({ name }) => name,

  async load({ params: { name }, signal, state }) {
    const from = await nextRevision({ prefix: name }, signal);
    const found = await get("approval", { id: name }, signal);
    const asked = commandOf(found.request);
    return {
      content: [
        askerFacts(found),
        found.requester_gone &&
          el(
            "p",
            { class: "failure" },
            "The requester's login or rights have ended, so it cannot use an approval.",
          ),
        standingFacts(found),
        asked !== undefined && section("The command that is to run", el("pre", {}, asked)),
        section("The whole request", parts.json(found.request)),
        ballot(found, () => recapOf(found), state),
        section("Approvers", approversOf(found)),
        found.approvers_missing && parts.note("The version that listed the voters was dropped."),
        found.reasons_missing && parts.note("The reasons of some votes could not be read."),
        section("Commands", requestActions(found)),
      ],
      watch: ["watch/object", { name, from, for_ms: STANDING_MS }],
    };
  },
};

// ---- proposals ----

const OPEN_STATES = ["open", "approved", "joining", "void"];

function proposalCard({ id, state, change, support, proposed_by: author, expires_ms: expires }) {
  const short = id.slice(0, 12);
  return el(
    "section",
    { "data-key": id },
    el("h2", {}, change),
    facts(
      ["State", badge(state, state === "open" ? "warn" : "lead")],
      ["Approved by", support],
      ["Proposed by", author],
      ["Expires", when(expires)],
    ),
    actions(
      ["Print it", command("governance show", [short])],
      state === "open" && [
        "Approve it with a T0 key",
        command("governance approve", [id, "T0.pem"]),
      ],
      state === "approved" && ["Put it in force", command("governance submit", [short])],
    ),
  );
}

async function openProposals(signal) {
  try {
    const { proposals: all } = await get("proposals", {}, signal);
    const open = all.filter(({ state }) => OPEN_STATES.includes(state));
    if (open.length > 0) return open.map(proposalCard);
    return parts.empty("No open proposal", "New ones appear here by themselves.");
  } catch (failure) {
    if (failure.status !== 403 && failure.status !== 404) throw failure;
    return parts.empty("Proposals are not shown here", `The reason: ${failure.message}.`);
  }
}

export const proposals = {
  tab: "proposals",
  title: () => "Proposals",
  intro:
    "A proposal changes the cluster itself: its validators, parameters or namespaces. Unlike the " +
    "other pages, this one shows what a single node knows.",

  async load({ signal }) {
    const list = ["List them, on a node's host", command("governance list")];
    return {
      content: [await openProposals(signal), section("Commands", actions(list))],
      pollMs: 5000,
    };
  },
};
